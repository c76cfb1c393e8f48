import { describe, expect, it } from 'vitest'
import { Town } from '../../cluster/virtual-clusters.ts'

async function started() {
  const town = new Town()
  const [cluster] = await town.members(3)
  return { town, pool: cluster.pool({ endpoint: ({ name }) => name, timeoutMs: 137 }) }
}

describe("A pool's call", () => {
  it('keeps the options that it was given, although the caller reuses the object', async () => {
    const { town, pool } = await started()
    const options = { retry: false }
    let writes = 0
    const write = pool.run(() => new Promise(() => writes++), options)
    options.retry = true
    await expect(town.settled(write)).rejects.toMatchObject({ code: 'ROLLCALL_TIMEOUT' })
    expect(writes).toBe(1)
  })

  it.each([Object.freeze, Object.seal])('rejects with its timeout after the callback has locked that', async (lock) => {
    const { town, pool } = await started()
    const hang = (_, { signal }) => new Promise(() => signal.addEventListener('abort', () => lock(signal.reason)))
    await expect(town.settled(pool.run(hang))).rejects.toMatchObject({ code: 'ROLLCALL_TIMEOUT' })
  })
})
