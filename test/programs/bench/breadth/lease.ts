/** A lease among three voters, beside a lock in one Redis server. */
import type { Cluster, Lease } from '../../../../src/index.ts'
import type { End } from './ends.ts'
import { awaited, type Contestant, race } from './race.ts'

const LEASE_MS = 1000

/** In each step the holder releases the lease, and competes again once another member has it. */
async function handOvers(near: End, thread: boolean): Promise<Contestant> {
  const voters = near.inputs.podNames(3)
  let onGain = (_holder: { cluster: Cluster; lease: Lease }): void => {}
  const nextHolder = () => new Promise<{ cluster: Cluster; lease: Lease }>((resolve) => (onGain = resolve))
  const compete = (cluster: Cluster): void => {
    const lease = cluster.lease('job', { voters, leaseMs: LEASE_MS })
    lease.on('gain', () => onGain({ cluster, lease }))
  }
  const first = nextHolder()
  const seeds: string[] = []
  for (const name of voters) {
    const cluster = await near.startMember(name, { seeds: [...seeds], thread })
    seeds.push(cluster.self.address)
    compete(cluster)
  }
  let holder = await first
  return awaited(async () => {
    const [{ cluster, lease }, next] = [holder, nextHolder()]
    await lease.release()
    holder = await next
    compete(cluster)
  }, 1)
}

export async function lease(near: End): Promise<void> {
  const [one, other] = [near.redisClient(), near.redisClient()]
  const passLock = async (): Promise<void> => {
    await one.del('lock')
    await other.set('lock', await other.incr('token'), 'PX', LEASE_MS, 'NX')
  }
  const field = [awaited(passLock, 5, [near.redisMeter()]), await handOvers(near, false), await handOvers(near, true)]
  await race("A lease's hand-over, three voters", 'a Redis lock with a token', field, { leastCalls: 500 })
}
