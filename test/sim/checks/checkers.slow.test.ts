import { afterEach, describe, expect, it, vi } from 'vitest'
import type { CheckerName } from '../../../sim/checks/checker.ts'
import { CHECKERS } from '../../../sim/checks/checkers.ts'
import { Simulation } from '../../../sim/simulation/simulation.ts'
import type { Standing } from '../../../src/protocol/members/precedence.ts'
import { claimOf, History, memberOf, type Writer } from './history.ts'

type Past = (a: Writer, history: History) => unknown

interface Pasts {
  /** The shortest history that breaks the rule. */
  readonly breaks: Past
  /** One like it that keeps it. */
  readonly holds: Past
}

/** `a` holds all three members of a cluster, or says so, and some time passes. */
function settled(a: Writer, history: History): Writer {
  const b = history.member('b')
  for (const writer of [a, b]) writer.joins('a', 1).joins('b', 1).joins('c', 1)
  history.wait(60_000)
  return b
}

/** So much time lies between the suspicion of `b`, who lives, and its end. */
function removes(suspectedMs: number): Past {
  return (a, history) => {
    history.member('b')
    a.joins('b', 5).holds(claimOf('b', 'suspect', 5)).judges('b', 'suspect')
    history.wait(suspectedMs)
    a.holds(claimOf('b', 'failed', 5)).judges('b', 'gone')
  }
}

/** `a` hears of `c` from `b` less than it holds, and long afterwards sends something. */
function hears(incarnation: number): Past {
  return (a, history) => {
    settled(a, history)
    a.joins('c', 5)
    history.doing = { cause: () => ({ by: 'packet', number: 1, from: 'b', sentMs: 1 }) }
    a.life.heard(claimOf('c', 'alive', incarnation), true)
    history.wait(60_000)
    a.sends('ping')
  }
}

/** `a` says something to all, and these are told of it, one after the other. */
function tells(...names: readonly string[]): Past {
  return (a, history) => {
    const others = new Map(['b', 'c'].map((name) => [name, history.member(name)]))
    history.said(a.life, 1)
    for (const name of names) history.told((others.get(name) as Writer).life, a.cluster.self.instance, 1)
  }
}

/** `a`, which holds `c` as failed, probes `b` alone, so many times. */
function probes(count: number): Past {
  return (a, history) => {
    const b = settled(a, history)
    a.holds(claimOf('c', 'failed', 1)).judges('c', 'suspect').judges('c', 'gone')
    for (let probe = 0; probe < count; probe++) {
      history.wait(1000)
      a.sends('ping', 100, b)
    }
  }
}

/** `a` asks `b` alone, so many times, and all the while `c` is there too. */
function asks(count: number): Past {
  return (a, history) => {
    history.member('c')
    const b = settled(a, history)
    for (let probe = 0; probe < count; probe++) {
      history.wait(1000)
      a.sends('ping', 100, b)
    }
  }
}

/** When all see the same, `a` loses that life of `b`. */
function loses(instance: string): Past {
  return (a, history) => {
    settled(a, history)
    history.quiet()
    a.tells('leave', memberOf('b', 'failed', instance), 'failed')
  }
}

function namesakes(...instances: readonly string[]): Past {
  return (a) => instances.forEach((instance, index) => a.joins('b', index, instance))
}

/** `a` shows `b` twice, with so much time between, at an address that does not lead to it. */
function comesAndGoes(againMs: number): Past {
  return (a, history) => {
    history.member('b')
    history.isLost = true
    a.tells('join', memberOf('b')).tells('leave', memberOf('b', 'failed'), 'failed')
    history.wait(againMs)
    a.tells('join', memberOf('b'))
  }
}

/** `a` still holds `b` so long after its process has ended; 2 × (2n - 1 intervals and 12 s) are allowed among three. */
function lists(forMs: number): Past {
  return (a, history) => {
    const b = settled(a, history)
    b.running = false
    b.cluster.state = 'closed'
    a.sends('ping')
    history.wait(forMs)
    a.sends('ping')
  }
}

/** Key: each checker that follows a run. */
const PASTS: Readonly<Partial<Record<CheckerName, Pasts>>> = {
  incarnation: {
    breaks: (a) => a.joins('b', 5).holds(claimOf('b', 'suspect', 4)),
    holds: (a) => a.joins('b', 5).holds(claimOf('b', 'suspect', 5)),
  },
  return: {
    breaks: (a) => a.joins('b', 5).holds(claimOf('b', 'failed', 5)).judges('b', 'gone').judges('b', 'alive'),
    holds: (a) => a.joins('b', 5).holds(claimOf('b', 'failed', 5)).judges('b', 'gone').joins('b', 6),
  },
  'self-belief': {
    breaks: (a) => a.joins('a', 5).holds(claimOf('a', 'failed', 5)),
    holds: (a) => a.joins('a', 5).holds(claimOf('a', 'alive', 6)),
  },
  'suspicion-least': { breaks: removes(1999), holds: removes(2000) },
  blameless: {
    breaks: removes(5000),
    holds: (a, history) => {
      for (const atMs of [1000, 2000, 3000]) history.faults.noteDatagram('cut', atMs, 'a', 'b')
      removes(5000)(a, history)
    },
  },
  story: {
    breaks: (a) => a.tells('leave', memberOf('b', 'failed'), 'failed'),
    holds: (a) => a.tells('join', memberOf('b')).tells('leave', memberOf('b', 'failed'), 'failed'),
  },
  budget: { breaks: (a) => a.sends('gossip', 1233), holds: (a) => a.sends('gossip', 1232) },
  repair: {
    breaks: (a, history) => {
      const b = settled(a, history)
      a.sends('compare', 100, b)
    },
    holds: (a, history) => {
      const b = settled(a, history)
      a.joins('d', 1).sends('compare', 100, b)
    },
  },
  answer: { breaks: hears(4), holds: hears(5) },
  heal: { breaks: probes(200), holds: probes(20) },
  turn: { breaks: asks(30), holds: asks(9) },
  namesake: { breaks: namesakes('x', 'y', 'x', 'y', 'x', 'y'), holds: namesakes('1', '2', '3', '4', '5', '6') },
  calm: { breaks: loses('b-1'), holds: loses('b-0') },
  flapping: { breaks: comesAndGoes(599_999), holds: comesAndGoes(600_001) },
  separation: {
    breaks: (a, history) => {
      history.member('b', { seeds: ['c'] })
      history.member('c', { seeds: ['b:7390'] })
      a.tells('join', memberOf('b'))
    },
    holds: (a, history) => {
      history.member('b', { seeds: ['c'] })
      history.member('c', { seeds: ['a:7390'] })
      a.tells('join', memberOf('b'))
    },
  },
  'ended-lives': { breaks: lists(35_000), holds: lists(33_000) },
  broadcasts: { breaks: tells('b', 'b'), holds: tells('b') },
}

/** Covered by ../mutants/messages.slow.test.ts and ../thread.test.ts. */
const AT_THE_API = new Set(['at-most-once', 'order', 'delivery', 'topics', 'hung', 'message-progress', 'presence-progress', 'lease-progress'])

/** Of several checkers of one name, the first. The others have tests of their own. */
const JUDGED = Object.entries(CHECKERS).filter(([name]) => !AT_THE_API.has(name))
  .flatMap(([name, make]) => (make === undefined ? [] : [[name as CheckerName, () => [make()].flat()[0]] as const]))

describe('Every checker that follows a run', () => {
  it.each(JUDGED)('finds a history that breaks its rule, and accepts one that keeps it: %s', (name, make) => {
    expect(make().name).toBe(name)
    for (const [what, isFound] of [['breaks', true], ['holds', false]] as const) {
      const history = new History(make())
      const past = PASTS[name]
      if (past === undefined) expect.fail(`${name} needs a history here that breaks its rule, and one that keeps it`)
      past[what](history.member('a'), history)
      history.quiet()
      expect([what, history.found.length > 0]).toEqual([what, isFound])
    }
  })
})

const PRECEDENCE = '../../../src/protocol/members/precedence.ts'

/** A simulation whose members take a suspicion for newer than any claim to be alive. */
async function brokenSimulation(checks: boolean): Promise<Simulation> {
  vi.doMock(PRECEDENCE, async (original) => ({
    ...(await original<Record<string, unknown>>()),
    compareClaims: (a: Standing, b: Standing) => (a.state === 'suspect' && b.state === 'alive' ? 1 : a.incarnation - b.incarnation),
  }))
  vi.resetModules()
  const broken = await import('../../../sim/simulation/simulation.ts')
  return new broken.Simulation({ seed: 7, members: 8, network: { loss: 0.3 }, checks })
}

describe('A run whose engine is broken', () => {
  afterEach(() => {
    vi.doUnmock(PRECEDENCE)
    vi.resetModules()
  })

  it('fails with the checker’s name, the seed, and what changed for which cause', async () => {
    const sim = await brokenSimulation(true)
    const error: unknown = await sim.run(300_000).catch((failure: unknown) => failure)
    expect(error).toMatchObject({ code: 'SIMULATION_CHECK', checker: 'incarnation' })
    expect((error as Error).message).toMatch(/which is not higher\nWhat changed there, oldest first:\n(.*\n)*.* by packet \d+ from m\d, sent at .*\nSeed 7, at /)
  })

  it('goes on where nobody checks', async () => {
    const sim = await brokenSimulation(false)
    await expect(sim.run(20_000)).resolves.toBeUndefined()
  })
})

describe('A run with checks', () => {
  it('is, event for event, the run without', async () => {
    const hashes: string[] = []
    for (const checks of [true, false]) {
      await using sim = new Simulation({ seed: 3, members: 6, network: { loss: 0.2 }, checks })
      await sim.run(10_000)
      sim.crash('m1')
      sim.pause('m2', 3000)
      await sim.run(20_000)
      sim.restart('m1')
      await sim.run(10_000)
      hashes.push(sim.traceHash)
    }
    expect(hashes[0]).toBe(hashes[1])
  })
})
