import { appendFileSync, cpSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { LAST_RELEASE } from '../../compatibility/builds.ts'
import { temporaryFolder } from '../../compatibility/releases.ts'
import { run } from '../../package/packed.ts'
import { ROOT } from '../../repository.ts'
import { CHOICES } from './conditions.ts'

/** Flags that fix every condition: as given, or at its first and mildest value. */
function only(conditions) {
  return Object.entries(CHOICES)
    .map(([name, [first]]) => `--set ${name}=${conditions[name] ?? first}`)
    .join(' ')
}

/** A copy of this build with a planted regression: a leave begins 2 s late. */
function slowToLeave() {
  const folder = temporaryFolder()
  for (const path of ['package.json', 'dist/src', 'dist/sim'])
    cpSync(join(ROOT, path), join(folder, path), { recursive: true })
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'))
  appendFileSync(
    join(folder, 'dist/sim/index.js'),
    `
    import { Cluster as Planted } from '../src/index.js'
    const { leave } = Planted.prototype
    Planted.prototype.leave = async function (options) {
      await this.waitFor(() => false, { timeoutMs: 2000 }).catch(() => {})
      return leave.call(this, options)
    }`,
  )
  return folder
}

describe('The comparison of two versions', { timeout: 360_000 }, () => {
  const cache = temporaryFolder()
  const compare = (flags, ...more) =>
    run(
      ROOT,
      process.execPath,
      'dist/test/programs/regressions/main.js',
      '--cache',
      cache,
      ...flags.split(' '),
      ...more,
    )

  it('prints the worst seed of a loss, replays it, and shrinks it to the conditions that it needs', async () => {
    const flags = `--base current --build ${slowToLeave()} ${only({ ending: 'leave', names: 'pod', load: 'steady' })}`
    const { code, out } = await compare(`${flags} --scenarios 4`)
    expect(code, out).toBe(0)
    expect(out).toMatch(/^time to leave +\S+ ms +\S+ ms +4 +-$/m)
    const [, seed, before, after] = /^time to leave\n.*\n +seed (\d+): (\d+ ms) -> (\d+ ms)/m.exec(out) ?? []
    const one = await compare(`${flags} --replay ${seed}`)
    expect(one.out).toMatch(new RegExp(`^time to leave +${before} +${after} +worse$`, 'm'))
    const shrunk = await compare(`${flags} --replay ${seed} --shrink`, 'time to leave')
    expect(shrunk.out).toMatch(/^Conditions: ending=leave$/m)
  })

  it.each([0, 1000])('finds nothing between the last release and itself, with seeds %d apart', async (reseed) => {
    expect(await compare(`--build ${LAST_RELEASE} --scenarios 24 --reseed ${reseed}`)).toMatchObject({
      code: 0,
      out: expect.stringContaining('nothing got worse'),
    })
  })

  it('ends when its time is up', async () => {
    const { out } = await compare('--base current --from 5000 --seconds 1')
    expect(out).toMatch(/^In [1-9]\d* scenarios from seed 5000, nothing got worse/m)
  })

  it.each(['pod', 'default'])('reaches members with %s names', async (names) => {
    const conditions = only({
      members: 6,
      names,
      keys: true,
      metadata: 'largest',
      lease: true,
      call: 'mixed',
      receivers: 'all',
    })
    const { out } = await compare(`--replay 1 ${conditions}`)
    expect(out).toMatch(/^lost messages +0 +0$/m)
    expect(out).toMatch(/^time to answer a request +\d+ ms +\d+ ms/m)
    expect(out).not.toMatch(/^(?:failed check|rejected|leases left vacant)/m)
  })

  it('measures a mass leave, and a join over slow uplinks', async () => {
    const conditions = only({
      members: 20,
      metadata: 'largest',
      sender: 'newcomer',
      uplink: '1mbit',
      second: 'mass-leave',
      secondAfterMs: 3000,
    })
    const { out } = await compare(`--replay 1 ${conditions}`)
    const base = (measure) => Number(new RegExp(`^${measure} +(\\d+)`, 'm').exec(out)?.[1])
    expect(base('packets of a mass leave'), out).toBeGreaterThan(15 * 6)
    expect(base('time to start'), out).toBeGreaterThan((20 * 512) / 125)
  })

  it('counts what a long outage costs', async () => {
    const conditions = only({ members: 3, call: 'ask', fault: 'outage', faultMs: 75_000 })
    const { out } = await compare(`--replay 1 ${conditions}`)
    expect(out).toMatch(/^rejected requests +8 +8$/m)
    expect(out).toMatch(/^lost messages +8 +8$/m)
    expect(out).toMatch(/^false removals +4 +4$/m)
    expect(out).toMatch(/^time to heal +[1-9]\d* ms/m)
  })

  it.each([
    ['--base 0.0', '--base must be a built folder'],
    ['--set fault=flood', '--set fault must be one of none'],
    ['--seconds 0', '--seconds must be a whole number'],
  ])('refuses %s', async (flags, errors) => {
    expect(await compare(flags)).toMatchObject({ code: 2, errors: expect.stringContaining(errors) })
  })
})
