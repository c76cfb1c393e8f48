/** A pool over each kind of member. test/features/pool has its rules, in virtual time. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { type ContractDriver, type ContractWorld, stage } from './world.ts'

export function poolContract(driver: ContractDriver): void {
  describe(`a pool over ${driver.title}`, () => {
    let world: ContractWorld
    const { first, joined } = stage(() => world)

    beforeEach(() => {
      world = driver.open()
    })

    afterEach(async () => {
      await world.end()
    })

    it("avoids a hung peer with a warning, keeps the caller's context, and closes its clients with the cluster", async () => {
      const storage = new AsyncLocalStorage()
      const caller = await first()
      const [contexts, closed]: string[][] = [[], []]
      const pool = caller.pool({
        name: 'price',
        endpoint: ({ name }) => name,
        open: (name) => (contexts.push(`open ${String(storage.getStore())}`), name),
        check: () => false,
        close: (name) => closed.push(name),
      })
      for (const name of ['b', 'c']) await joined(caller, { name })
      await world.settle(caller.waitFor(3))
      const warning = new Promise((resolve) =>
        caller.on('warning', (one) => one.code === 'ROLLCALL_SEND' && resolve(one)),
      )

      const call = (name) => (contexts.push(storage.getStore()), name === 'b' ? new Promise(() => {}) : name)
      const run = () => world.settle(storage.run('caller', () => pool.run(call, { retry: true, timeoutMs: 50 })))
      expect([await run(), await run(), await run(), await run()]).toEqual(['c', 'c', 'c', 'c'])
      expect(contexts.toSorted()).toEqual([...Array(5).fill('caller'), 'open undefined', 'open undefined'])
      expect(await world.settle(warning)).toMatchObject({ cause: { code: 'ROLLCALL_TIMEOUT' } })
      expect(caller.stats().poolsByName).toEqual({
        price: { calls: 4, failures: 1, retries: 1, setAside: 1, rejected: 0, peers: 2 },
      })
      expect(pool.peers()).toMatchObject([
        { member: { name: 'b' }, calls: 1, failures: 1, setAside: { cause: { code: 'ROLLCALL_TIMEOUT' } } },
        { member: { name: 'c' }, calls: 4, failures: 0, setAside: undefined },
      ])

      await world.settle(caller.leave().then(() => pool.close()))
      expect(closed.toSorted()).toEqual(['b', 'c'])
    })
  })
}
