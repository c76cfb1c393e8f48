/** Random histories of hosts. The mutants run them too. */
import * as fc from 'fast-check'
import { expect } from 'vitest'
import { createTasks } from '../../../src/features/tasks/index.ts'
import { hostsOf, NAMES, urls } from './hosts.ts'
import { STEADY } from './spans.ts'

const POOL = urls(12)
const SLOTS = 6
/** The longest pause before a restart. Unequal lists are balanced by then too. */
const SETTLE_MS = 31_000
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

/** Of a process. `isOld` needs a `create` that knows the last release. */
const traits = fc.record({ weight: fc.constantFrom(1, 1, 1, 3), isOld: fc.boolean() })

const CHANGES = [
  step('start', { keys: initialKeys, traits }),
  step('leave'),
  step('set', { keys }),
  step('open'),
  step('close'),
]
/** A loan takes up to about a minute. */
const FAILURES = [step('break', { afterMs: fc.constantFrom(1000, 70_000) }), step('repair')]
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
    initialTraits: fc.array(traits, { minLength: 4, maxLength: 4 }),
    steps: fc.array(fc.oneof(...steps), { maxLength: 16, size: 'max' }),
  })

/** Returns once the network is whole again, and no task fails. */
async function play({ seed, thread, loss, latencyMs, stopMs, initial, initialTraits, steps }, create = createTasks) {
  const traitsOf = new Map(initialTraits.map((each, index) => [NAMES[index], each]))
  const startsWith = new Map(initial.map((given, index) => [NAMES[index], given]))
  const hosts = hostsOf({
    seed,
    create: (cluster, ...rest) => create(cluster, ...rest, traitsOf.get(cluster.self.name)),
    weight: (name) => traitsOf.get(name).weight,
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
        traitsOf.set(name, given.traits)
        sim[sim.hosts.includes(name) ? 'restart' : 'add'](name)
      },
      leave: () => sim.leave(name),
      open: () => sim.tell(name, () => hosts.set(name)),
      set: () => sim.tell(name, () => hosts.set(name, given.keys)),
      close: () => sim.tell(name, () => hosts.close(name)),
      break: () => hosts.setBroken(name, true),
      repair: () => hosts.setBroken(name, false),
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
  for (const name of sim.hosts) hosts.setBroken(name, false)
  return hosts
}

/** A host declares itself fit up to five minutes after its last failure. Lent keys count as waiting until a trial has passed. */
async function settle({ sim, stats, warnings }) {
  const hasWarned = (text) => warnings.some((message) => message.includes(text))
  const isWaiting = (name) => stats(name)?.waiting > 0
  if (hasWarned('has failed')) await sim.run(300_000)
  for (let minutes = 0; hasWarned('has lent') && minutes < 5 && sim.running.some(isWaiting); minutes++)
    await sim.run(60_000)
  await sim.run(SETTLE_MS)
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
  expect(sim.running.filter((name) => hosts.stats(name)?.waiting > 0)).toEqual([])
  const bytes = hosts.bytes()
  await sim.run(3000)
  expect(hosts.bytes()).toBe(bytes)
}

/** Starts, leaves, `set()`, `close()` and failing tasks under loss. `create` also gets the traits of its process. */
export const noOverlap = (create?) =>
  fc.asyncProperty(historyOf([...CHANGES, ...FAILURES]), async (history) => {
    await using hosts = await play(history, create)
    await settle(hosts)
    expect(hosts.measure(POOL).overlapMs, 'overlap').toBe(0)
    await expectEachKeyOnce(hosts)
  })

/** The same with partitions, pauses and crashes. */
export const onceAfterHeal = (create?) =>
  fc.asyncProperty(historyOf([...CHANGES, ...FAILURES, ...FAULTS]), async (history) => {
    await using hosts = await play(history, create)
    await hosts.sim.run(16_000)
    await hosts.sim.runUntil(() => hosts.sim.converged(), { withinMs: 300_000 })
    await settle(hosts)
    await expectEachKeyOnce(hosts)
  })
