/** Simulated members that can be kept busy while they leave. */
import { sample } from '../../full.ts'
import { startMembers } from '../../support/members.ts'

export const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))

export const range = (length: number): number[] => Array.from({ length }, (_, index) => index)

export const repeated = (count: number, value: unknown) => range(count).map(() => value)

/** The reply, or the code of the error. */
export const outcomeOf = (call: Promise<unknown>) => call.catch(({ code }) => code)

export const SMALL_SETUPS = [
  { members: 3, thread: false },
  { members: 3, thread: true },
]

export const SETUPS = [...SMALL_SETUPS, { members: 50, thread: false }]

/** For tests that take long with 50 members, which only a full run has. */
export const SAMPLED_SETUPS = sample(SETUPS, SMALL_SETUPS.length)

/** Every member but an `observer` has the method `sleep`. The first one is the `caller`, and the second one the `worker`. */
export async function startWorkers({ thread = false, options, service, ...rest }: any = {}) {
  const { sim, names, members } = await startMembers({
    ...rest,
    options: (name) => ({ thread, ...options?.(name) }),
    service(host) {
      if (host.name !== 'observer') host.cluster.method('sleep').handle((ms) => sleep(ms).then(() => 'done'))
      return service?.(host)
    },
  })
  const [caller, worker] = members

  /** Begins a call of that duration on a member, and lets 100 ms pass. */
  async function occupy(name: string, ms: number, from = caller) {
    const outcome = outcomeOf(from.method('sleep').call(name, ms, { timeoutMs: 120_000 }))
    await sim.run(100)
    return { outcome }
  }

  /** Stops a member's process gracefully. Resolves with the time that this took, once its last packets have arrived. */
  async function stop(name: string = names[1]): Promise<number> {
    const began = sim.now
    sim.leave(name)
    await sim.runUntil(() => !sim.process(name).running)
    const tookMs = sim.now - began
    await sim.run(100)
    return tookMs
  }

  return { sim, names, members, caller, worker, occupy, stop }
}

/** An array that gets what a member sees of a peer from now on: `join`, `leaving`, `update`, or the reason of a leave. */
export function storyOf(cluster, name: string): string[] {
  const story: string[] = []
  function note(member, what: string): void {
    if (member.name === name) story.push(what)
  }
  cluster.on('join', (member) => note(member, 'join')).on('leave', note)
  cluster.on('update', (member) => note(member, member.leaving ? 'leaving' : 'update'))
  return story
}
