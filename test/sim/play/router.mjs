// A correct program that rereads the member list only every 30 s.
const { Cluster } = await import(process.env.LIBRARY)

const cluster = new Cluster({ name: process.env.NAME, seeds: 'm0,m1' })
export const routes = { count: 0 }
setInterval(() => (routes.count = cluster.size), 30_000)
await cluster.start()
