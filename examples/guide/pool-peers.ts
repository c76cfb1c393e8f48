/** What an operator sees of a pool in which one of two peers fails. */
import { Cluster } from 'rollcall'

const local = { host: '127.0.0.1', port: 0 }
const cluster = new Cluster(local).on('warning', () => {})
await cluster.start()
for (const name of ['price-1', 'price-2']) await new Cluster({ ...local, name, seeds: [cluster.self.address] }).start()
await cluster.waitFor(3)

async function makeCalls() {
  for (let count = 0; count < 20; count++) {
    await pool.run(
      (_, { member }) => {
        if (member.name === 'price-2') throw new Error('status 500')
      },
      { retry: true },
    )
  }
}

// #region peers
const pool = cluster.pool({ name: 'price', endpoint: ({ host }) => `http://${host}:8080` })
await makeCalls()

for (const { member, calls, failures, setAside } of pool.peers()) {
  const state = setAside ? `set aside for ${String(setAside.cause)}` : 'healthy'
  console.log(`${member.name}: ${calls} calls, ${failures} failures, ${state}`)
}
// #endregion

process.exit()
