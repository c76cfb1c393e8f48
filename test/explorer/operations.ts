/** What happens to a cluster every day. The first two hosts are the seeds, and the first three vote on the lease. */
import { ORDINARY_KEY } from '../ordinary.ts'
import { hasEnded, type World } from './world.ts'

export interface Operation {
  /** The number of hosts that are not there beforehand. */
  readonly absent?: number
  /** The operation is the start of the whole cluster. */
  readonly isCold?: boolean
  readonly hasLease?: boolean
  readonly hasHandlers?: boolean
  /** What precedes the operation. No fault is injected into it. */
  readonly prepare?: (world: World) => Promise<void>
  readonly act: (world: World) => void
}

const NEW_KEY = 'c3'.repeat(32)

/** The steps of "Rotate a key" in encryption.md. */
const ROTATION = [
  { method: 'add', key: NEW_KEY, stored: [ORDINARY_KEY, NEW_KEY] },
  { method: 'use', key: NEW_KEY, stored: [NEW_KEY, ORDINARY_KEY] },
  { method: 'remove', key: ORDINARY_KEY, stored: [NEW_KEY] },
] as const

/** Updates the stored keys first. Members take a step one after another, and the next waits for all that still send. */
function rotate(world: World, [step, ...rest]: readonly (typeof ROTATION)[number][] = ROTATION): void {
  if (step === undefined) return
  world.storedKeys = step.stored
  const behind = new Set(world.processes)
  const check = (): void => {
    if (![...behind].every(hasEnded)) world.after(25, check)
    else world.after(25 + world.roundTripMs, () => rotate(world, rest))
  }
  for (const [index, process] of world.running.entries()) {
    const takeStep = (): void => {
      process.cluster.keys[step.method](step.key)
      behind.delete(process)
    }
    world.after(25 * index, () => world.run(process, takeStep))
  }
  check()
}

/** Lasts until each half has removed the other. */
async function split(world: World): Promise<void> {
  const side = world.hosts.slice(0, world.hosts.length >> 1)
  world.partition(side)
  await world.sim.runUntil(() => world.sim.converged({ perSide: true }), { withinMs: world.bounds.convergenceMs })
  await world.sim.run(world.setUp.probeIntervalMs)
}

/** The first calls are in transit at the leave, and the others are made before the news of it can have arrived. */
function drain(world: World, host: string): void {
  world.callFromAll(host)
  world.leave(host)
  world.after(0.9 * world.setUp.latencyMs[0], () => world.callFromAll(host))
}

function withLease(act: Operation['act']): Operation {
  const prepare = async (world: World): Promise<void> => {
    await world.sim.runUntil(() => world.holders.length > 0, { withinMs: world.bounds.convergenceMs })
    await world.sim.run(world.roundTripMs)
  }
  return { hasLease: true, prepare, act }
}

export const OPERATIONS = {
  join: { absent: 1, act: (world) => world.add(world.lastHost) },
  cold: { isCold: true, act: () => {} },
  metadata: {
    act(world) {
      world.updateMetadata(world.lastHost)
      world.after(10, () => world.updateMetadata(world.lastHost))
    },
  },
  leave: { act: (world) => world.leave(world.lastHost) },
  vanish: { act: (world) => world.vanish(world.lastHost) },
  restart: { act: (world) => world.restart(world.lastHost) },
  move: { act: (world) => world.restart(world.lastHost, { newAddress: true }) },
  redeploy: {
    act(world) {
      world.leave('m0')
      // A leave takes a second at most.
      world.after(1100, () => world.restart('m0'))
    },
  },
  calls: { hasHandlers: true, act: (world) => world.callFromAll(world.lastHost) },
  drain: { hasHandlers: true, act: (world) => drain(world, world.lastHost) },
  rollout: {
    hasHandlers: true,
    act(world) {
      drain(world, 'm0')
      void world.processOn('m0').cluster.closed.then(() => world.after(0, () => world.restart('m0')))
    },
  },
  rotate: { act: (world) => rotate(world) },
  heal: { prepare: split, act: (world) => world.heal() },
  handover: withLease((world) => world.leave(world.holders[0]!.host)),
  release: withLease((world) => world.release(world.holders[0]!)),
  failover: withLease((world) => world.crash(world.holders[0]!.host)),
} as const satisfies Record<string, Operation>

export type OperationName = keyof typeof OPERATIONS
