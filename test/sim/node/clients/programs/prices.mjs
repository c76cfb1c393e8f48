// Serves prices over gRPC, and gets them from its peers with the pool's recipe.
import { promisify } from 'node:util'
import { loadPackageDefinition, Server, ServerCredentials, status } from '@grpc/grpc-js'
import { loadSync } from '@grpc/proto-loader'
import { Cluster } from 'rollcall'
import { createPool, getPrice } from './pool-grpc.mjs'

const grpcPort = 50051
const server = new Server()
server.addService(loadPackageDefinition(loadSync('prices.proto')).Prices.service, {
  get: ({ request: { item } }, done) =>
    item === 'unknown' ? done({ code: status.NOT_FOUND }) : done(null, { price: `price of ${item}` }),
})
await promisify(server.bindAsync).call(server, `0.0.0.0:${grpcPort}`, ServerCredentials.createInsecure())

const cluster = new Cluster({ name: process.env.NAME, seeds: 'm0,m1,m2', metadata: { grpcPort } })
const pool = createPool(cluster)
cluster.on('warning', () => {})
void cluster.closed.then((error) => error && process.exit(1))
await cluster.start()

process.once('SIGTERM', async () => {
  await pool.close()
  await cluster.leave()
  server.tryShutdown(() => process.exit())
})

export const priceOf = (item) => getPrice(pool, item)
