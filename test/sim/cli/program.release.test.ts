/** `--program` in real processes, typed into a shell. */
import { exec } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { SwarmThread } from '../../../sim/cli/thread.ts'
import { programConstraints } from '../../../sim/play/programs.ts'
import { ROOT } from '../../repository.ts'
import { planOfFlags } from '../plans.ts'
import { built, said } from './support.ts'

const folder = mkdtempSync(join(tmpdir(), 'rollcall-program-'))
mkdirSync(join(folder, 'node_modules'))
symlinkSync(ROOT, join(folder, 'node_modules/rollcall'))
afterAll(() => rmSync(folder, { recursive: true }))

let files = 0
function written(source: string) {
  const file = join(folder, `program-${files++}.mjs`)
  writeFileSync(
    file,
    `import { Cluster } from 'rollcall'
    import { setTimeout as sleep } from 'node:timers/promises'
    const { NAME: name, SEEDS: seeds, ROLLCALL_KEY: keys } = process.env
    ${source}`,
  )
  return file
}

function sim(line: string) {
  return new Promise<{ code: unknown; output: string; errors: string }>((resolve) => {
    const command = `"${process.execPath}" node_modules/rollcall/dist/src/cli/main.js sim ${line}`
    exec(command, { cwd: folder }, (error, output, errors) => resolve({ code: error?.code ?? 0, output, errors }))
  })
}

const SHORT = '--seeds 1..4 --length 10s --members 3 --replays 0 --workers 1 --out .'
const MEMBER = written('await new Cluster({ name, seeds, keys }).start()')

describe.concurrent('--program', () => {
  it('fails a program that exits at once, and warns of it under --may-exit', async () => {
    const command = `swarm --program ${written('console.log(name)')} ${SHORT}`
    expect(await sim(command)).toMatchObject({ code: 4, output: expect.stringContaining('without being told to stop') })
    expect(await sim(`${command} --may-exit`)).toMatchObject({
      code: 0,
      output: expect.stringContaining('Warning: The programs did nothing'),
    })
  })

  it.each([
    ['creates no member', "process.getBuiltinModule('dgram').createSocket('udp4').send(name, 9000, 'm0', () => {})"],
    [
      'starts late with its own options',
      "await sleep(Math.random() * 40_000); await new Cluster({ profile: 'wan', port: 9000, seeds: 'm1:9000' }).start()",
    ],
    ['forms two clusters', "await new Cluster({ seeds, cluster: name === 'm1' ? 'a' : 'b' }).start()"],
    [
      'outlives its member',
      'const c = new Cluster({ seeds }); await c.start(); await sleep(Math.random() * 40_000); await c.leave(); await sleep(1e6)',
    ],
  ])('passes a program that %s', async (_, source) => {
    expect(await sim(`swarm --program ${written(source)} ${SHORT}`)).toMatchObject({
      code: 0,
      output: expect.stringContaining('Passed.'),
    })
  })

  it('restarts the only seed before it judges convergence', async () => {
    const file = written("await new Cluster({ seeds: 'm1' }).start()")
    expect(await sim(`run --program ${file} --members 3 --crash m1@0`)).toMatchObject({ code: 0, errors: '' })
  })

  it('shrinks an exception and prints a command that replays it', async () => {
    const file = written(
      "if (process.env.TEXT) { await sleep(20_000); throw new Error(process.env.TEXT + ' ' + process.argv[2]) }",
    )
    const { code, output, errors } = await sim(
      `swarm --program ${file} --env "@m1:TEXT=it's {name}" --arg --x --may-exit ${SHORT}`,
    )
    expect(code).toBe(4)
    expect(errors).not.toContain('Warning')
    expect(output).toContain('0 steps; it still fails')
    expect(readFileSync(join(folder, /^.*\.html$/m.exec(output)![0]), 'utf8')).toContain('--arg=--x')
    const replayed = await sim(/^npx rollcall sim (.*)/m.exec(output)![1]!)
    expect(replayed).toMatchObject({ code: 4, output: expect.stringContaining("it's m1 --x") })
  })

  it('fails a nonzero exit, unless a signal caused it', async () => {
    const file = written(
      "process.on('SIGTERM', () => process.exit(143)); await sleep(5000); console.error('no database'); process.exit(1)",
    )
    expect(await sim(`run --program ${file} --members 1`)).toMatchObject({
      code: 4,
      output: expect.stringMatching(/m0 exited with code 1[^]*no database/),
    })
    expect(await sim(`run --program ${file} --members 1 --leave m0@1s`)).toMatchObject({
      code: 0,
      output: expect.stringContaining('m0 gets SIGTERM'),
    })
  })

  it('says that members never found each other, and how to pass seeds', async () => {
    const file = written('await new Cluster({ seeds: process.argv.slice(2) }).start()')
    expect(await sim(`run --program ${file}`)).toMatchObject({
      code: 3,
      output: expect.stringMatching(/never found each other[^]*--arg/),
    })
    expect(await sim(`run --program ${file} --arg '{seeds}'`)).toMatchObject({ code: 0 })
  })

  it('takes invariants from a module, which may also name the program', async () => {
    const invariants = 'invariants: { early: (sim) => sim.now < 1000 }'
    const whole = written(`export default { ${invariants}, program: () => ({ entry: new URL('file://${MEMBER}') }) }`)
    for (const flags of [
      `--service ${whole}`,
      `--program ${MEMBER} --service ${written(`export default { ${invariants} }`)}`,
    ]) {
      expect(await sim(`run ${flags}`)).toMatchObject({ code: 1, output: expect.stringContaining('not always: early') })
    }
  })

  it('gives the same results whether or not workers are recycled', async () => {
    const flags = {
      program: { file: MEMBER, env: [], args: [] },
      runsPrograms: true,
      kinds: ['cut'],
      constraints: programConstraints({ lengthAtMostMs: 5000 }),
    }
    const [kept, recycled] = await Promise.all(
      [Infinity, 0].map(async (recycleAtBytes) => {
        const thread = new SwarmThread({
          script: built('sim/cli/worker.js'),
          workerData: { code: flags, plan: planOfFlags(flags) },
          patienceMs: 100_000,
          recycleAtBytes,
        })
        const results = [await thread.play({ seed: 1 }), await thread.play({ seed: 2 })]
        await thread.end()
        return results
      }),
    )
    expect(kept).toMatchObject([{ outcome: { ok: true } }, { outcome: { ok: true } }])
    expect(recycled).toEqual(kept)
  })

  it.each([
    ['swarm --program missing.js', 'there is no such file'],
    ['run --program .', 'is not a file'],
    ['run --env A=1', 'needs --program'],
    ['run --program a.js --env m0:A=1', 'must be NAME=value'],
  ])('rejects %s', async (line, message) => {
    expect(await said(line)).toMatchObject({ status: 'usage', errors: expect.stringContaining(message) })
  })
})
