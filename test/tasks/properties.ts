/** Random histories of hosts. The mutants run them too. */
import * as fc from 'fast-check'
import { expect } from 'vitest'
import { hostsOf, NAMES, urls } from './hosts.ts'
import { STEADY } from './spans.ts'

const POOL = urls(12)
const SLOTS = 6
/** The seed of all others. It never ends, so a newcomer always finds the cluster. */
const [ANCHOR] = NAMES

const keys = fc.oneof(fc.constant(POOL), fc.subarray(POOL))
/** What a member does with tasks at its start: see `hostsOf`. */
const initialKeys = fc.oneof({ arbitrary: keys, weight: 4 }, fc.constantFrom(undefined, false))
/** Counts round the hosts that a step can apply to. */
const host = fc.noBias(fc.nat(59))
/** Mostly within a handover. */
const afterMs = fc.constantFrom(0, 0, 1, 3, 10, 40, 150, 1000)

const step = (type, fields = {}) => fc.record({ type: fc.constant(type), host, afterMs, ...fields })
const forMs = fc.constantFrom(2000, 8000, 15_000)

const CHANGES = [
  step('start', { keys: initialKeys }),
  step('leave'),
  step('set', { keys }),
  step('open'),
  step('close'),
]
const FAULTS = [
  step('crash'),
  step('pause', { forMs }),
  step('partition', { other: host, afterMs: forMs }),
  step('cut', { other: host, afterMs: forMs }),
  step('heal'),
]

const historyOf = (steps) =>
  fc.record({
    seed: fc.nat(1_000_000),
    thread: fc.boolean(),
    loss: fc.constantFrom(0, 0.03, 0.1),
    latencyMs: fc.constantFrom(1, 20),
    stopMs: fc.constantFrom(0, 30, 400),
    initial: fc.array(initialKeys, { minLength: 1, maxLength: 4, size: 'max' }),
    steps: fc.array(fc.oneof(...steps), { maxLength: 16, size: 'max' }),
  })

/** Returns once the network is whole again. */
async function play({ seed, thread, loss, latencyMs, stopMs, initial, steps }, create) {
  const startsWith = new Map(initial.map((given, index) => [NAMES[index], given]))
  const hosts = hostsOf({
    seed,
    create,
    members: initial.length,
    network: { loss, latencyMs, duplication: loss, reordering: { chance: loss, byMs: 60 } },
    options: () => ({ thread, seeds: [ANCHOR] }),
    keys: (name) => startsWith.get(name),
    stopMs: (key) => (POOL.indexOf(key) % 2) * stopMs,
  })
  const { sim } = hosts
  await sim.run(100)
  for (const { type, afterMs: waitMs, ...given } of steps) {
    const isDown = (name) => !sim.hosts.includes(name) || !sim.process(name).running
    const up = sim.running.filter((name) => sim.services.has(name))
    const mortal = up.filter((name) => name !== ANCHOR)
    const among = { start: NAMES.slice(0, SLOTS).filter(isDown), leave: mortal, crash: mortal }[type] ?? up
    const [name, other] = [given.host, given.other].map((index) => among[index % among.length])
    const actions = {
      start() {
        startsWith.set(name, given.keys)
        sim[sim.hosts.includes(name) ? 'restart' : 'add'](name)
      },
      leave: () => sim.leave(name),
      open: () => sim.tell(name, () => hosts.set(name)),
      set: () => sim.tell(name, () => hosts.set(name, given.keys)),
      close: () => sim.tell(name, () => hosts.close(name)),
      crash: () => sim.crash(name),
      pause: () => sim.pause(name, given.forMs),
      partition: () => up.length > 1 && sim.partition(up.length > 2 && name !== other ? [name, other] : [name]),
      cut: () => name !== other && sim.cut([name], [other]),
      heal: () => sim.heal(),
    }
    if (name !== undefined) actions[type]()
    await sim.run(waitMs)
  }
  sim.heal()
  return hosts
}

async function expectEachKeyOnce(hosts) {
  const { sim, runningOn } = hosts
  const keysOf = (name) => sim.service(name).keys ?? []
  const wanted = new Set(sim.running.flatMap(keysOf))
  expect(await hosts.observe(wanted, 1000)).toEqual(STEADY)
  expect(sim.running.flatMap(runningOn).map(String).toSorted()).toEqual(Array.from(wanted, String).toSorted())
  for (const name of sim.running) {
    expect(keysOf(name)).toEqual(expect.arrayContaining(runningOn(name)))
    for (const other of sim.running.filter((each) => sim.service(each).tasks !== undefined))
      for (const key of runningOn(name)) expect(sim.service(other).tasks.ownerOf(key)?.name).toBe(name)
  }
  const bytes = hosts.bytes()
  await sim.run(3000)
  expect(hosts.bytes()).toBe(bytes)
}

/** Starts, leaves, `set()` and `close()` under loss. */
export const noOverlap = (create?) =>
  fc.asyncProperty(historyOf(CHANGES), async (history) => {
    await using hosts = await play(history, create)
    await hosts.sim.run(10_000)
    expect(hosts.measure(POOL).overlapMs, 'overlap').toBe(0)
    await expectEachKeyOnce(hosts)
  })

/** The same with partitions, pauses and crashes. */
export const onceAfterHeal = (create?) =>
  fc.asyncProperty(historyOf([...CHANGES, ...FAULTS]), async (history) => {
    await using hosts = await play(history, create)
    await hosts.sim.run(16_000)
    await hosts.sim.runUntil(() => hosts.sim.converged(), { withinMs: 300_000 })
    await hosts.sim.run(8000)
    await expectEachKeyOnce(hosts)
  })
