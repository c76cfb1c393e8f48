/** A method with types, a validator and an error. The member calls itself, so it needs no peer. */
// #region method
import { Cluster, RollcallError } from 'rollcall'

const cluster = new Cluster({ name: 'seats', host: '127.0.0.1', port: 0 })
const reserve = cluster.method<{ count: number }, { left: number }>('reserve', {
  read(raw) {
    const { count } = Object(raw)
    if (!Number.isInteger(count) || count < 1) throw new TypeError('count must be a positive integer')
    return { count }
  },
})

let seats = 3
reserve.handle(({ count }) => {
  if (count > seats) throw Object.assign(new Error('too few seats are left'), { code: 'SOLD_OUT', expose: true })
  seats -= count
  return { left: seats }
})
await cluster.start()

for (const count of [2, 2, -1]) {
  try {
    const { left } = await reserve.call('seats', { count })
    console.log(left, 'left')
  } catch (error) {
    if (!(error instanceof RollcallError) || error.remote === undefined) throw error
    console.log(error.remote.reason, error.remote.code, error.remote.message)
  }
}
await cluster.leave()
// #endregion
