import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { temporaryFolder } from '../../compatibility/releases.ts'
import { run } from '../../package/packed.ts'
import { ROOT } from '../../repository.ts'

describe('The comparison of two versions', { timeout: 360_000 }, () => {
  const folder = temporaryFolder()
  const compare = (flags: string, ...files: string[]) =>
    run(
      ROOT,
      process.execPath,
      'dist/test/programs/regressions/main.js',
      '--out',
      folder,
      ...flags.split(' '),
      ...files,
    )

  function fileWith(...steps) {
    const file = join(folder, 'written.json')
    writeFileSync(file, JSON.stringify({ seed: 1, members: 3, warm: true, steps }))
    return file
  }

  it('finds the requests that 0.4 rejects when a worker leaves while its caller stalls', async () => {
    const { code, out } = await compare('--base 0.3 --build 0.4 --family leave+stall --scenarios 20')
    const [, file] = /^rejected requests\n {2}leave\+stall: .* see (\S+)/m.exec(out) ?? []
    expect({ code, file }, out).toEqual({ code: 1, file: expect.stringMatching(/\.json$/) })
    const one = await compare('--base 0.3 --build 0.4', join(folder, file))
    const [, before, after] = /^rejected requests +(\d+) +(\d+)$/m.exec(one.out) ?? []
    expect(Number(after)).toBeGreaterThan(Number(before))
  })

  it('finds nothing worse in this build than in the last release', async () => {
    expect(await compare('--scenarios 2')).toMatchObject({ code: 0, out: expect.stringContaining('nothing got worse') })
  })

  it('counts what a long partition costs', async () => {
    const file = fileWith(
      { atMs: 1000, do: 'partition', groups: [['m0']] },
      {
        atMs: 1001,
        do: 'call',
        host: 'm0',
        with: { kind: 'ask', to: 'm1', count: 3, bytes: 1, replyBytes: 1, workMs: 0 },
      },
      { atMs: 1002, do: 'call', host: 'm1', with: { kind: 'publish', count: 5, bytes: 1 } },
      { atMs: 60_000, do: 'heal' },
    )
    const { out } = await compare('--base 0.4 --build 0.4', file)
    expect(out).toMatch(/^rejected requests +3 +3$/m)
    expect(out).toMatch(/^lost messages +5 +5$/m)
    expect(out).toMatch(/^false removals +4 +4$/m)
    expect(out).toMatch(/^time to heal +[1-9]\d* ms/m)
  })

  it.each([
    ['--base 0.0', [], '--base must be one of 0.1'],
    ['--base 0.2', [], '0.2 cannot play the scenario'],
    ['--base 0.4', [{ atMs: 1, do: 'leap', host: 'm0', byMs: 1 }], 'does not support the step leap'],
  ])('refuses %s with the steps %j', async (flags, steps, errors) => {
    expect(await compare(flags, fileWith(...steps))).toMatchObject({ code: 2, errors: expect.stringContaining(errors) })
  })
})
