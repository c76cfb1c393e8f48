/** A simulated cluster of ordinary members with tasks. The simulator records and checks when and where each key runs. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Simulation } from '../../../sim/index.ts'
import type { TaskRun } from '../../../sim/kernel/task-record.ts'
import { createTasks } from '../../../src/features/tasks/index.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'
import { measure, type Span } from './spans.ts'

export const urls = (count: number, from = 0): string[] =>
  Array.from({ length: count }, (_, index) => `https://example.test/${from + index}`)

export const aborted = (signal: AbortSignal) => new Promise((resolve) => signal.addEventListener('abort', resolve))

/** It follows the run to its end. */
const spanOf = (run: TaskRun) => ({
  key: run.key,
  host: run.member.host.name,
  from: run.fromMs,
  get to() {
    return run.end?.atMs ?? Infinity
  },
  get kind() {
    return run.abort?.kind
  },
})

/** The names of the members, and of those that a test adds. */
export const NAMES = podNames(64)

/**
 * Needs `answersNode()`. `keys(host)` is what a member sets at its start: undefined for nothing, and false for no
 * tasks at all. `before(host)` runs first in its service. `setBroken(host, true)` makes all its tasks fail. The other fields go to the simulation.
 */
export function hostsOf({
  members = 3,
  keys = (_host) => urls(60),
  stopMs = (_key) => 20,
  minHosts = 1,
  weight = (_host) => 1,
  create = createTasks,
  options = (_host) => ({}),
  before = (_host) => {},
  ...rest
} = {}) {
  const warnings = []
  const broken = new Set<string>()
  const onBreak = new Map<AbortSignal, { host: string; wake: () => void }>()
  const sim = new Simulation({
    seed: 1,
    ...rest,
    members: NAMES.slice(0, members),
    options: (name) => ({ ...ordinaryOptions(name), ...options(name) }),
    service(host) {
      const { cluster, name } = host
      cluster.on('warning', (warning) => warning.code === 'ROLLCALL_TASK' && warnings.push(warning.message))
      async function task(key, { signal }) {
        if (!broken.has(name))
          await Promise.race([aborted(signal), new Promise((wake) => onBreak.set(signal, { host: name, wake }))])
        onBreak.delete(signal)
        await sleep(stopMs(key))
        if (!signal.aborted) throw new Error('no route to the database')
      }
      const own = keys(name)
      const service = {
        tasks: undefined,
        keys: undefined,
        set(given) {
          service.tasks ??= create(cluster, 'poll', task, { minHosts, weight: weight(name) })
          if (given !== undefined) service.tasks.set((service.keys = given))
        },
        close() {
          const { tasks } = service
          service.tasks = service.keys = undefined
          return tasks?.close()
        },
      }
      if (own !== false) service.set(own)
      before(host)
      return service
    },
  })
  const spans = (): Span[] => sim.record.tasks.runs.map(spanOf)
  const runningOn = (host) =>
    spans()
      .filter((span) => span.host === host && span.to === Infinity)
      .map(({ key }) => key)
  return {
    sim,
    get spans() {
      return spans()
    },
    warnings,
    runningOn,
    loads: () => sim.running.map((host) => runningOn(host).length),
    set: (host, given) => sim.service(host).set(given),
    close: (host) => void sim.service(host).close(),
    setBroken(host, isBroken) {
      if (!isBroken) return void broken.delete(host)
      broken.add(host)
      sim.tell(host, () => onBreak.forEach((task) => task.host === host && task.wake()))
    },
    stats: (host) => sim.cluster(host).stats().tasks.poll,
    measure: (wanted, since = 0) => measure(spans(), wanted, since, sim.now),
    /** The bytes that the members have sent for tasks. */
    bytes: () =>
      sim.running
        .map((host) => sim.cluster(host).stats().sent.byKind)
        .reduce((sum, kinds) => sum + kinds['tasks-part'].bytes + kinds['tasks-ack'].bytes, 0),
    /** What happens in the next `ms`. */
    async observe(wanted, ms) {
      const since = sim.now
      await sim.run(ms)
      return measure(spans(), wanted, since, sim.now)
    },
    async redeploy(host) {
      sim.leave(host)
      await sim.runUntil(() => !sim.process(host).running)
      sim.restart(host)
      await sim.run(2000)
    },
    [Symbol.asyncDispose]: () => sim[Symbol.asyncDispose](),
  }
}
