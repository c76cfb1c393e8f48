import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { keyOptionsOf } from '../../../src/cluster/keys.ts'
import type { Life } from '../../../src/protocol/types.ts'
import { REACTIONS_PER_SECOND } from '../../../src/runtime/discovery/exchange.ts'
import { BEACON_NUMBERS, BeaconCodec, type BeaconKind } from '../../../src/wire/discovery.ts'
import { kindAt } from '../../../src/wire/header.ts'
import { KeyRing } from '../../../src/wire/key-ring.ts'
import { answersNode } from '../../sim/node/hosts.ts'
import { entryFiles } from '../../sim/node/process/programs.ts'

const [KEY, NEXT_KEY] = [new Uint8Array(32).fill(7), new Uint8Array(32).fill(8)]

function lan(members: number, more: (name: string) => object = () => ({})) {
  return new Simulation({
    seed: 1,
    members,
    options: (name) => ({ cluster: 'shop', discover: 'lan', keys: [KEY], ...more(name) }),
  })
}

const converge = (sim: Simulation<unknown>, withinMs = 2000) => sim.runUntil(() => sim.converged(), { withinMs })
const sizes = (sim: Simulation) => sim.hosts.map((host) => sim.cluster(host).size)

function warningsOf(sim: Simulation, host: string) {
  const warnings: string[] = []
  sim.cluster(host).on('warning', ({ message }) => warnings.push(message))
  return warnings
}

/** Counts each multicast once, by the copy for its sender. */
function multicasts(sim: Simulation, kind: BeaconKind) {
  const senders: string[] = []
  sim.on('datagram', (from, to, bytes) => {
    if (from === to && kindAt(bytes) === BEACON_NUMBERS[kind]) senders.push(from)
  })
  return senders
}

function query(host: string, number: number) {
  const ring = new KeyRing({ cluster: 'shop', ...keyOptionsOf({ keys: [KEY] }, []), random: { uint32: () => 1 } })
  const sender = { name: 'x', instance: number.toString(16).padStart(16, '0'), incarnation: 1 } as Life
  return new BeaconCodec('shop', ring).encode({ kind: 'query', sender, host, port: 1000 + number })
}

describe('discover', () => {
  it.each([false, true])('joins members that start together (thread: %s)', async (thread) => {
    await using sim = lan(6, () => ({ thread, port: 0 }))
    const warnings = warningsOf(sim, 'm0')
    await converge(sim)
    sim.restart('m1')
    await converge(sim)
    expect(sizes(sim)).toEqual([6, 6, 6, 6, 6, 6])
    expect(warnings).toEqual([])
  })

  it.each([
    ['machine', []],
    ['lan', [expect.stringMatching(/found no other member.*use seeds/)]],
  ])('founds a cluster with %s', async (discover, later) => {
    await using sim = lan(1, () => ({ discover }))
    const warnings = warningsOf(sim, 'm0')
    await sim.run(600)
    expect([sim.cluster('m0').joined, warnings]).toEqual([true, []])
    await sim.run(30_000)
    expect(warnings).toEqual(later)
  })

  it('merges groups that formed apart', async () => {
    await using sim = lan(7)
    sim.partition(['m0', 'm1'])
    await sim.run(12_000)
    expect(sizes(sim)).toEqual([2, 2, 5, 5, 5, 5, 5])
    sim.heal()
    await converge(sim, 32_000)
  })

  it('merges at once when the network comes up long after the start', async () => {
    await using sim = lan(3)
    sim.disconnect('m0', 13_800)
    await sim.run(13_800)
    expect(sizes(sim)).toEqual([1, 2, 2])
    await converge(sim, 1000)
  })

  it('gets no default seeds, and works beside configured ones', async () => {
    await using sim = lan(3, (name) => (name === 'm2' ? { seeds: ['m1'] } : {}))
    let isBlocked = true
    sim.on('packet', ({ kind }) => (isBlocked && kind === undefined ? 'drop' : 'pass'))
    await sim.run(2000)
    expect(sizes(sim)).toEqual([1, 2, 2])
    isBlocked = false
    await converge(sim, 4000)
  })

  it('keeps out other names, other keys and addresses outside allow', async () => {
    const differences: Record<string, object> = {
      m2: { cluster: 'other' },
      m3: { keys: [NEXT_KEY] },
      m4: { allow: ['10.9.0.0/16'] },
    }
    await using sim = lan(5, (name) => differences[name] ?? {})
    const [repliers, warnings] = [multicasts(sim, 'reply'), warningsOf(sim, 'm3')]
    await sim.run(2000)
    expect(sizes(sim)).toEqual([2, 2, 1, 1, 1])
    expect(new Set(repliers)).toEqual(new Set(['m0', 'm1']))
    expect(warnings).toEqual([expect.stringContaining('key')])
  })

  it('follows a key rotation', async () => {
    await using sim = lan(1, (name) => (name === 'late' ? { keys: [NEXT_KEY] } : {}))
    await sim.run(1000)
    const { keys } = sim.cluster('m0')
    keys.add(NEXT_KEY)
    keys.use(NEXT_KEY)
    keys.remove(KEY)
    sim.add('late')
    await sim.run(500)
    expect(sizes(sim)).toEqual([2, 2])
  })

  it('serves an observer with a few replies', async () => {
    await using sim = lan(12, (name) => ({ observe: name === 'observer' }))
    await sim.run(1500)
    const repliers = multicasts(sim, 'reply')
    sim.add('observer')
    await sim.run(120)
    expect(sim.cluster('observer').size).toBe(12)
    expect(repliers.length).toBeLessThan(6)
  })

  it('bounds its replies under a flood, and ignores a replay from another address', async () => {
    await using sim = lan(1)
    await sim.run(1000)
    const [repliers, other] = [multicasts(sim, 'reply'), sim.stranger()]
    other.send('m0:7389', query('10.0.0.9', 0))
    await sim.run(200)
    expect(repliers).toEqual([])
    for (let number = 1; number <= 200; number++) {
      other.send('m0:7389', query(other.address, number))
      await sim.run(10)
    }
    expect(repliers.length).toBeGreaterThan(0)
    expect(repliers.length).toBeLessThanOrEqual(3 * REACTIONS_PER_SECOND)
  })

  it('neither sends to the LAN nor listens to it with machine', async () => {
    await using sim = lan(2, () => ({ discover: 'machine' }))
    const [repliers, other] = [multicasts(sim, 'reply'), sim.stranger()]
    const routes = new Set<string>()
    sim.on('datagram', (from, to) => void routes.add(`${from} ${to}`))
    await sim.run(100)
    other.send('m0:7388', query(other.address, 1))
    await sim.run(3000)
    expect(routes).toEqual(new Set(['m0 m0', 'm1 m1', `${other.address} m0`]))
    expect(repliers).toEqual([])
  })
})

describe('discover in programs', () => {
  answersNode()
  const save = entryFiles()
  const running = (source: string) => {
    const entry = save(`import { Cluster } from 'rollcall'\n${source}`)
    return new Simulation<{ result: unknown }>({ seed: 1, members: 2, program: () => ({ entry }) })
  }

  it('joins hosts with lan', async () => {
    await using sim = running(
      `await new Cluster({ cluster: 'shop', discover: 'lan', keys: [new Uint8Array(32).fill(7)] }).start()`,
    )
    await converge(sim)
    expect(sim.cluster('m0').size).toBe(2)
  })

  it('joins the clusters of one host with machine, and required needs one of them', async () => {
    await using sim = running(`
      const [lone, first, second] = [1, 2, 3].map(() => new Cluster({ discover: 'machine' }))
      const code = await lone.start({ required: true, joinTimeoutMs: 1000 }).catch((error) => error.code)
      await first.start()
      await second.start({ required: true })
      console.log(code, second.size)
      await Promise.all([first.close(), second.close()])`)
    await sim.run(3000)
    expect(sim.process('m0')).toMatchObject({ stdout: 'ROLLCALL_NO_SEED 2\n', exitCode: 0 })
  })
})
