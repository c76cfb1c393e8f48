/** The built program and its worker threads. They take real time, so each test has a limit that only a program that hangs exceeds. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { runCampaign, Tally } from '../../../sim/cli/campaign.ts'
import { STATUSES } from '../../../src/cli/command.ts'
import { swarmOver } from '../../../sim/cli/swarm.ts'
import { SwarmThread } from '../../../sim/cli/thread.ts'
import { built, fakeConsole, program } from './support.ts'
import { playerOf } from '../plans.ts'

const PLANTED = built('test/sim/cli/planted.js')

describe('The built program', () => {
  it('finds the same in its threads as is found in one thread', async () => {
    const { code, output } = await program('swarm --seeds 1..3 --members 3 --length 10s --kinds loss,crash --replays 0 --workers 2 --json')
    const tally = new Tally(['loss', 'crash'])
    await runCampaign({ seeds: [1, 3], stopAfter: 1 }, [playerOf({ members: [3, 3], kinds: ['loss', 'crash'], constraints: { lengthAtMostMs: 10_000 } })], tally)
    const { worlds, virtualMs, kinds, convergence, chance } = tally
    expect([code, worlds]).toEqual([0, 3])
    expect(JSON.parse(output)).toMatchObject({ seeds: [1, 3], worlds, virtualMs, kinds, convergence, chance, failures: [] })
  })

  it('plays the worlds that have all the faults asked for', async () => {
    const { output } = await program('swarm --seeds 1..20 --members 3 --length 1s --with stranger,crash --replays 0 --json')
    const { worlds, kinds } = JSON.parse(output) as Pick<Tally, 'worlds' | 'kinds'>
    const [crash, stranger] = ['crash', 'stranger'].map((name) => kinds.find(({ kind }) => kind === name)?.worlds)
    expect([worlds > 0 && worlds < 20, crash, stranger]).toEqual([true, worlds, worlds])
  })

  it('says on stderr what it cannot read, and ends with its status', async () => {
    expect(await program('run --loss')).toEqual({ code: STATUSES.usage.code, output: '', errors: '--loss: needs a value, such as --loss 5%\n' })
  })
})

describe('A worker thread', () => {
  it('that dies is told as a crash of its seed, and another takes over', async () => {
    const thread = new SwarmThread({ script: PLANTED, workerData: undefined, patienceMs: Infinity })
    try {
      expect(await thread.play({ seed: 3 })).toMatchObject({ seed: 3, outcome: { kind: 'crash', message: expect.stringContaining('the worker died: RangeError: planted exception') } })
      expect(await thread.play({ seed: 4 })).toMatchObject({ seed: 4, outcome: { kind: 'crash', message: 'the worker ended with status 9' } })
      expect(await thread.play({ seed: 8, without: 'cut' })).toMatchObject({ seed: 8, without: 'cut', outcome: { ok: true }, faults: { loss: 8 } })
    } finally {
      await thread.end()
    }
  })

  it('is not waited for without end', async () => {
    const thread = new SwarmThread({ script: PLANTED, workerData: undefined, patienceMs: 100 })
    expect(await thread.play({ seed: 5 })).toMatchObject({ seed: 5, outcome: { kind: 'crash', message: 'the worker was silent for 0.1 s of real time' } })
  })

  it('that finds a failure ends the swarm, which tells it and has its status', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'rollcall-swarm-'))
    try {
      const console = fakeConsole()
      expect(await swarmOver(PLANTED).run(['--seeds', '6..50', '--workers', '1', '--out', folder], console)).toBe('liveness')
      expect(console.written.output).toContain('\nFAILED: seed 6, liveness\n')
      expect(console.written.output).toContain(`\nnpx rollcall-sim run --scenario ${join(folder, 'rollcall-seed-6.json')}\n`)
    } finally {
      rmSync(folder, { recursive: true })
    }
  })
})
