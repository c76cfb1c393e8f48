// A Socket.IO server that runs the functions that the test sends it.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { runInThisContext } from 'node:vm'
import { Cluster } from 'rollcall'
import { createAdapter } from 'rollcall/socket.io'
import { ClusterAdapterWithHeartbeat } from 'socket.io-adapter'

const options = JSON.parse(process.argv[2])
const { name } = options
const { Server } = await import(name === 'b' ? 'socket.io-oldest' : 'socket.io')
const seen = { gaps: [], errors: [], messages: [], suspects: [] }
const cluster = new Cluster(options)
cluster.on('message', ({ data }) => seen.messages.push(data)).on('suspect', (member) => seen.suspects.push(member.name))

// One server gets its adapter after start(), the others before.
if (name === 'b') await cluster.start()
const http = createServer()
const io = new Server(http, {
  cleanupEmptyChildNamespaces: true,
  adapter: createAdapter(cluster, ClusterAdapterWithHeartbeat, {
    onGap: ({ from }) => seen.gaps.push(from.name),
    onError: (error) => seen.errors.push(error.message),
  }),
})
if (name !== 'b') await cluster.start()

io.of(/^\/team-/)
io.on('echo', (value, reply) => reply({ name, value }))
io.on('connection', (socket) => {
  socket.data = { name, since: new Date(1000) }
  void socket.join(name)
  socket.on('relay', (value) => io.emit('event', value))
})
await once(http.listen(0, '127.0.0.1'), 'listening')

process.on('disconnect', () => process.exit())
process.on('message', async ({ id, source, argument }) => {
  try {
    process.send({ id, value: await runInThisContext(source)({ io, cluster, seen }, argument) })
  } catch (error) {
    process.send({ id, error })
  }
})
process.send({ url: `http://127.0.0.1:${http.address().port}` })
