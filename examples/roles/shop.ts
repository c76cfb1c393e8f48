/** The front end's logic. It needs only `run` of a pool, so a test can stub that. */
// #region shop
import type { Pool, PoolCallContext } from 'rollcall'

export type Workers = Pick<Pool, 'run'>

export async function describeItem(pools: Workers[], item: string, signal?: AbortSignal): Promise<string | undefined> {
  async function get(url: string, context: PoolCallContext) {
    const reply = await fetch(`${url}/${encodeURIComponent(item)}`, { signal: context.signal })
    const body = await reply.text()
    if (reply.status >= 500 || reply.status === 429) throw new Error(`status ${reply.status}`)
    return reply.ok ? body : undefined // an unknown item is not the worker's fault
  }
  const [price, stock] = await Promise.all(pools.map((pool) => pool.run(get, { retry: true, signal })))
  return price && `${item} costs ${price}, ${stock ?? 0} in stock`
}
// #endregion
