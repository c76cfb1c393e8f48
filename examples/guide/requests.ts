/** Retrying a call, cancelling one, calling all members, and messages without a name. Two members are in one process here. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Cluster, ownersOf, RollcallError } from 'rollcall'

const local = { host: '127.0.0.1', port: 0 }
const worker = new Cluster({ ...local, name: 'worker' })
const cluster = new Cluster({ ...local, name: 'api', seeds: () => [worker.self.address] })
for (const member of [worker, cluster]) {
  member.method('charge').handle(() => 'charged')
  member.method('size').handle(() => 7)
}

// #region cancel
worker.method<string, string>('render').handle(async (page, { signal }) => {
  await sleep(5000, undefined, { signal }) // pass it on to fetch(), a query or another call
  return `<h1>${page}</h1>`
})
// #endregion

// #region message
worker.on('message', ({ from, data, how, reply }) => {
  console.log(from.name, 'sent', data)
  if (how === 'ask') reply({ jobs: 3 })
})
// #endregion

await worker.start()
await cluster.start()
await cluster.waitFor('worker')

// #region retry
const charge = cluster.method<{ account: string; cents: number }, string>('charge')

async function chargeOnce(account: string, cents: number): Promise<string> {
  for (let attempt = 1; ; attempt++) {
    const [owner = cluster.self] = ownersOf(cluster.members(), account) // the list may have changed
    try {
      return await charge.call(owner.name, { account, cents })
    } catch (error) {
      const isSafe = error instanceof RollcallError && error.mayHaveRun === false
      if (!isSafe || attempt === 5) throw error
    }
    await sleep(100 * attempt)
  }
}
// #endregion
console.log(await chargeOnce('ada', 250))

// #region all
const size = cluster.method<void, number>('size')
const names = cluster.members().map(({ name }) => name)
const results = await Promise.allSettled(names.map((name) => size.call(name, undefined)))
for (const [index, result] of results.entries()) {
  if (result.status === 'fulfilled') console.log(names[index], 'has', result.value)
  else console.log(names[index], 'failed with', result.reason.code)
}
// #endregion

// #region ask
const status = await cluster.ask('worker', 'status')
// #endregion
console.log('the reply is', status)

const render = cluster.method('render').call('worker', 'home', { timeoutMs: 100 })
console.log('a slow call fails with', await render.catch((error) => error.code))

await cluster.leave()
await worker.leave()
