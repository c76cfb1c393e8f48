/** The service of the example that is simulated elsewhere, unchanged, in production: real clusters, Node's clock and timers. */
import { afterEach, expect, it } from 'vitest'
import { type Ownership, ownershipByLease } from '../../examples/lease/service.ts'
import { Cluster } from '../../src/index.ts'

const NAMES = ['a', 'b', 'c']

interface Owner {
  readonly cluster: Cluster
  readonly ledger: Ownership
}

const made: Owner[] = []
const timers: NodeJS.Timeout[] = []
afterEach(async () => {
  for (const timer of timers.splice(0)) clearInterval(timer)
  await Promise.all(made.splice(0).map(({ cluster }) => cluster.close()))
})

function every(then: () => void, ms: number): NodeJS.Timeout {
  const timer = setInterval(then, ms)
  timers.push(timer)
  return timer
}

it('The owner by lease is one, and another when that one has left', { timeout: 120_000 }, async () => {
  for (const name of NAMES) {
    const seeds = made.slice(0, 1).map(({ cluster }) => cluster.self.address)
    const cluster = new Cluster({ name, seeds, host: '127.0.0.1', port: 0, profile: 'local' })
    made.push({ cluster, ledger: ownershipByLease(cluster, NAMES) })
    await cluster.start()
  }
  let most = 0
  /** Looks again and again; the test's time limit ends it. */
  const nextOwner = (): Promise<string> => new Promise((resolve) => {
    const timer = every(() => {
      const owners = made.filter(({ ledger }) => ledger.owns()).map(({ cluster }) => cluster.self.name)
      most = Math.max(most, owners.length)
      if (owners.length === 0) return
      clearInterval(timer)
      resolve(owners[0])
    }, 5)
  })
  const first = await nextOwner()
  await made[NAMES.indexOf(first)]?.cluster.leave()
  expect(await nextOwner()).not.toBe(first)
  expect(most).toBe(1)
})
