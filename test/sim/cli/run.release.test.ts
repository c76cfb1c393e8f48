import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { failureLines, Timeline } from '../../../sim/cli/report.ts'
import { parseScenario } from '../../../sim/scenario/parse.ts'
import { play } from '../../../sim/play/play.ts'
import type { PlayReport } from '../../../sim/play/report.ts'
import type { Scenario, Step } from '../../../sim/scenario/scenario.ts'
import { said } from './support.ts'

const folder = mkdtempSync(join(tmpdir(), 'rollcall-run-'))
afterAll(() => rmSync(folder, { recursive: true }))

interface Played {
  readonly scenario: Scenario
  readonly report: PlayReport
  readonly timeline: readonly { readonly event: string; readonly about: readonly string[]; readonly observers: number }[]
}

async function played(line: string): Promise<Played> {
  const { status, output, errors } = await said(`run ${line} --json`)
  // On a slow machine, a run lasts long enough to show its progress.
  expect([status, errors.replace(/^.* of virtual time, faults until .*\n/gm, '')]).toEqual(['passed', ''])
  return JSON.parse(output) as Played
}

/** The steps of a run, without playing it: its trace cannot be written. */
async function steps(line: string): Promise<readonly Step[]> {
  const file = join(folder, 'steps.json')
  expect((await said(`run ${line} --save ${file} --trace ${folder}`)).errors).toContain(`--trace ${folder}: EISDIR`)
  return parseScenario(readFileSync(file, 'utf8')).steps
}

/** The hosts of the steps that do this. */
async function hosts(line: string, what: Step['do']): Promise<readonly string[]> {
  return (await steps(line)).flatMap((step) => (step.do === what && 'host' in step ? [step.host] : []))
}

describe('The scenario of a command line', () => {
  it('has all that its arguments say, in the order of the times', async () => {
    const { scenario, report } = await played('--members 9 --seed 7 --warm --latency 0.2..1 --network loss=5% --profile lan --set probeTimeoutMs=400 '
      + '--partition 50/50@5s..9s --cut m0/m1@1s..2s --crash 1@2s --restart 1@3s --move m1@4s --exit m6@8s --vanish m7@9s --leave m8@9s --add 2@1s --pause 1@2s..3s --block 1@3s..4s --busy 2@6s..8s')
    expect(scenario).toMatchObject({ seed: 7, members: 9, warm: true, settings: { profile: 'lan', probeTimeoutMs: 400 }, network: { latencyMs: [0.2, 1], loss: 0.05 } })
    expect(scenario.steps.map(({ atMs, do: what }) => `${atMs} ${what}`)).toEqual([
      '1000 cut', '1000 add', '1000 add', '2000 heal', '2000 crash', '2000 pause', '3000 restart', '3000 block', '4000 restart', '5000 partition', '6000 busy', '6000 busy', '8000 exit', '9000 heal',
      '9000 vanish', '9000 leave',
    ])
    expect(report.outcome).toEqual({ ok: true })
  })

  it('draws hosts by the seed: the same ones for the same, and for each kind of fault by itself', async () => {
    const line = '--members 50 --seed 7 --crash 3@20s'
    const drawn = await hosts(line, 'crash')
    expect(new Set(drawn).size).toBe(3)
    expect(await hosts(`${line} --pause 2@10s..15s`, 'crash')).toEqual(drawn)
    expect(await hosts(line.replace('7', '8'), 'crash')).not.toEqual(drawn)
  })

  it('takes hosts by name and by share, ends only who runs, and restarts first who does not', async () => {
    expect(await hosts('--leave m3,m4@20s', 'leave')).toEqual(['m3', 'm4'])
    expect(await hosts('--members 10 --crash 20%@20s', 'crash')).toHaveLength(2)
    const line = '--members 10 --crash 6@20s --leave 4@30s --restart 2@25s'
    const crashed = await hosts(line, 'crash')
    expect((await hosts(line, 'restart')).filter((host) => !crashed.includes(host))).toEqual([])
    expect(await hosts('--members 10 --restart 2@40s', 'restart')).toHaveLength(2)
  })

  it('divides a cluster by names, and the rest in proportion', async () => {
    expect(await steps('--members 4 --partition 50/50@1s..2s')).toEqual([{ atMs: 1000, do: 'partition', groups: [['m0', 'm1']] }, { atMs: 2000, do: 'heal' }])
    expect((await steps('--members 6 --partition 1/m0,m5/3@1s..2s'))[0]).toMatchObject({ groups: [['m1'], ['m0', 'm5']] })
    expect((await steps('--members 6 --partition m0,m5@1s..2s'))[0]).toMatchObject({ groups: [['m0', 'm5']] })
    expect(await steps('--members 4 --cut m0/m1,m2@1s..2s')).toEqual([
      { atMs: 1000, do: 'cut', from: ['m0'], to: ['m1', 'm2'] }, { atMs: 2000, do: 'heal', groups: [['m0'], ['m1', 'm2']] },
    ])
  })

  it('lets faults of links last for a minute if nothing has a time, and says when they are over', async () => {
    const { output } = await said('run --members 3 --loss 20% --network duplication=0.1')
    expect(output).toMatch(/^ *60\.0 s {2}= fault-free phase: no more loss, duplication or other faults$/m)
    const quiet = await Promise.all(['', '--loss 5% --for 7s', '--loss 5% --crash 1@9s'].map(async (line) => (await played(`--members 3 ${line}`)).report.quietFromMs))
    expect(quiet).toEqual([0, 7000, 9000])
  })

  it.each([
    ['--members 2O0 --crash 3@20s', '--members 2O0: must be a whole number from 1 to'],
    ['--loss 5', '--loss 5: must be a number from 0 to 1; got 5'],
    ['--profile moon', '--profile moon: must be one of'],
    ['--set probeIntervalMs', '--set probeIntervalMs: must be a name and its value: name=value'],
    ['--set probeIntervalMs=fast', '--set probeIntervalMs=fast: must be a number from'],
    ['--set probeTimeoutMs=5000', 'settings: probeTimeoutMs (5000) must be below probeIntervalMs'],
    ['--network lag=5', '--network lag=5: is not an option'],
    ['--loss 1% --network loss=0.5', '--network loss=0.5: --loss 1% sets loss too'],
    ['--crash 3', '--crash 3: must be <hosts>@<time>, such as 3@20s'],
    ['--crash 3@20s..30s', '--crash 3@20s..30s: must be <hosts>@<time>, such as 3@20s'],
    ['--pause 2@9s..3s', '--pause 2@9s..3s: must not end before it begins'],
    ['--crash 21@20s', '--crash 21@20s: needs 21 hosts, and there are 20 to choose from'],
    ['--crash 2%@5s', '--crash 2%@5s: needs 0 hosts'],
    ['--members 3 --crash 3@20s --crash 1@30s', '--crash 1@30s: needs 1 hosts, and there are 0 to choose from'],
    ['--leave m20@20s', '--leave m20@20s: host must be the name of a host that exists at 20000 ms; got "m20"'],
    ['--add m9@20s', '--add m9@20s: must be 1 to 9999 new members'],
    ['--cut m0@1s..2s', '--cut m0@1s..2s: must be two groups'],
    ['--partition m0/m0@1s..2s', '--partition m0/m0@1s..2s: groups[1][0] must be in one group only'],
    ['--partition 50/50@1s..9s --cut m0/m1@5s..20s', '--cut m0/m1@5s..20s: a partition may not overlap another or a cut'],
    ['--crash 1@20s --for 10s', '--for 10s: the last fault ends later, at 20s'],
    ['--scenario nowhere.json', '--scenario nowhere.json: ENOENT'],
    ['--scenario package.json', '--scenario package.json: the scenario has'],
    ['--scenario a.json --crash 1@2s', '--crash: cannot be combined with --scenario'],
    ['--save nowhere/a.json', '--save nowhere/a.json: ENOENT'],
  ])('is refused for %s', async (line, message) => {
    const { status, output, errors } = await said(`run ${line}`)
    expect([status, output]).toEqual(['usage', ''])
    expect(errors.replaceAll(/\n +/g, ' ')).toContain(message)
  })
})

describe('A run', () => {
  it('is the same again from the file that it was saved to, and another with another seed', async () => {
    const file = join(folder, 'saved.json')
    const { scenario, report } = await played(`--members 8 --seed 7 --crash 1@5s --for 12s --save ${file}`)
    expect(report.quietFromMs).toBe(12_000)
    expect(parseScenario(readFileSync(file, 'utf8'))).toEqual(parseScenario(scenario))
    expect((await play(scenario)).traceHash).toBe(report.traceHash)
    expect(await said(`run --scenario ${file} --trace-hash ${report.traceHash}`)).toMatchObject({ status: 'passed', errors: '' })
    expect(await said(`run --scenario ${file} --seed 8 --trace-hash ${report.traceHash}`)).toMatchObject({
      status: 'hash', errors: expect.stringContaining(`--trace-hash ${report.traceHash}: the trace hash of the run is `),
    })
  })

  it('writes down all that the trace hash covers, each item a line', async () => {
    const [one = [], other, later = []] = await Promise.all([3, 3, 4].map(async (atS, index) => {
      const file = join(folder, `${index}.txt`)
      await played(`--members 4 --seed 7 --crash m3@${atS}s --trace ${file}`)
      return readFileSync(file, 'utf8').split('\n')
    }))
    expect(other).toEqual(one)
    expect(one[one.findIndex((line, index) => later[index] !== line)]).toBe('3000 ms: crash m3')
    for (const shape of [/ ms: m0:7390 -> m1:7390 packet \d+, \d+ bytes [0-9a-f]{16}$/, / ms: packet \d+ delivered$/, /^stream host m0 1 rotation: \d+ numbers drawn$/]) {
      expect(one.some((line) => shape.test(line)), String(shape)).toBe(true)
    }
  })

  it('ends with the status of what failed, and says what did not happen', async () => {
    // Datagrams take longer than any probe waits.
    const { status, output } = await said('run --members 3 --latency 10s --for 1s')
    expect(status).toBe('liveness')
    expect(output).toMatch(/^Convergence: not within the bound of /m)
    expect(output).toMatch(/^FAILED: liveness\n {2}convergence: not reached within /m)
    expect(output).not.toContain('Passed')
  })

  it.each([40, 50, 80])('is told within %i columns, however many crash', async (columns) => {
    const { output } = await said('run --members 30 --crash 8@2s --partition 50/50@5s..8s', columns)
    expect(output.split('\n').filter((line) => line.length > columns)).toEqual([])
    expect(output).toMatch(/^slowest of 8 /m)
    expect(output.match(/^m\d+, at 2\.0 s /gm)).toHaveLength(5)
    expect(output.replaceAll(/\n +/g, ' ')).toContain('separates m0 to m14 from all others')
  })

  it('of one member says nothing of others, who would have noticed its end', async () => {
    const { output } = await said('run --members 1 --crash 1@3s --restart 1@6s')
    expect(output).toMatch(/^m0 +█+·+█+$/m)
    expect(output).not.toMatch(/never|notice|all see|listed|packets/)
  })

  it('shows of a crash where code threw', () => {
    const outcome = { ok: false, kind: 'crash', message: 'uncaught: a bug', stack: 'Error: a bug\n    at tick (engine.ts:9:1)', atMs: 9000 } as const
    expect(failureLines('', outcome, 80)).toEqual(['FAILED: crash', '  uncaught: a bug', '', '  Error: a bug', '      at tick (engine.ts:9:1)'])
  })
})

describe('The timeline', () => {
  it('puts together what comes in one go, and begins anew after a step or a pause', () => {
    const timeline = new Timeline({ seed: 1, members: 9, steps: [{ atMs: 1000, do: 'crash', host: 'm3' }] })
    for (const atMs of [0, 500, 999, 1000, 5900, 10_900, 15_901]) timeline.note('suspect', 'm0', 'm3', atMs)
    timeline.note('join', 'm1', 'm2', 15_901)
    expect(timeline.groups.map(({ event, firstMs, lastMs, times }) => [event, firstMs, lastMs, times])).toEqual([
      ['suspect', 0, 999, 3], ['suspect', 1000, 10_900, 3], ['suspect', 15_901, 15_901, 1], ['join', 15_901, 15_901, 1],
    ])
  })

  it('keeps no more groups than anybody reads, and counts the others', () => {
    const timeline = new Timeline({ seed: 1, members: 9, steps: [] })
    for (let index = 0; index < 600; index++) timeline.note('recover', 'm0', 'm1', index * 10_000)
    expect([timeline.groups.length, timeline.dropped]).toEqual([500, 100])
  })

  it('names in JSON whom events were about', async () => {
    const { timeline } = await played('--members 12 --crash m3@2s')
    expect(timeline.find(({ event }) => event === 'leave (failed)')).toMatchObject({ about: ['m3'], observers: 11 })
  })
})

it('prints each count of faults with its unit', async () => {
  const { output } = await said('run --members 4 --crash 1@2s --partition 50/50@4s..8s --seed 7')
  expect(output).toMatch(/^Faults: cut \(\d+ packets\), crash \(1 time\)/m)
})
