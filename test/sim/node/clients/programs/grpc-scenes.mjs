import { once } from 'node:events'
import net from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { Client, credentials, Server, ServerCredentials, status } from '@grpc/grpc-js'

const HOST = '127.0.0.1'
const encode = (text) => Buffer.from(text)
const echo = ({ request }, done) => done(null, request)

function securityOf(isSecure) {
  if (!isSecure) return [ServerCredentials.createInsecure(), credentials.createInsecure()]
  const pair = { private_key: encode(process.env.TLS_KEY), cert_chain: encode(process.env.TLS_CERT) }
  return [ServerCredentials.createSsl(null, [pair]), credentials.createSsl(pair.cert_chain)]
}

function say(client, text = 'ok', options = {}) {
  return new Promise((resolve) =>
    client.makeUnaryRequest('/echo/say', encode, String, text, options, (error, reply) =>
      resolve(error ? status[error.code] : reply),
    ),
  )
}

/** A scene that is played without TLS and with it. */
function scene(play) {
  const playWith = async ([ofServer, ofClient]) => {
    const server = new Server()
    const port = await promisify(server.bindAsync).call(server, `${HOST}:0`, ofServer)
    const connect = (to, options, security = ofClient) =>
      new Client(`${HOST}:${to}`, security, {
        'grpc.enable_http_proxy': 0,
        'grpc.ssl_target_name_override': 'localhost',
        ...options,
      })
    const serve = (handler, kind = 'unary') => server.register('/echo/say', handler, encode, String, kind)
    const client = connect(port)
    try {
      return await play({ server, serve, client, port, connect })
    } finally {
      client.close()
      server.forceShutdown()
    }
  }
  return async () => [await playWith(securityOf(false)), await playWith(securityOf(true))]
}

export default {
  'gRPC: replies, small and large': scene(async ({ serve, client }) => {
    serve(echo)
    return [await say(client), (await say(client, 'x'.repeat(500_000))).length]
  }),
  'gRPC: an unknown method': scene(({ client }) => say(client)),
  'gRPC: a closed port': scene(({ connect }) => say(connect(8081))),
  'gRPC: each kind of credentials': scene(async ({ serve, connect, port }) => {
    serve(echo)
    return [await say(connect(port, {}, securityOf(false)[1])), await say(connect(port, {}, securityOf(true)[1]))]
  }),
  'gRPC: a deadline': scene(({ serve, client }) => {
    serve(() => {})
    return say(client, 'late', { deadline: Date.now() + 200 })
  }),
  'gRPC: a cancelled call': scene(async ({ serve, client }) => {
    const request = client.makeUnaryRequest('/echo/say', encode, String, 'ok', () => {})
    const call = await new Promise((resolve) => serve(resolve))
    request.cancel()
    await once(call, 'cancelled')
    return call.cancelled
  }),
  'gRPC: streams in both directions': scene(({ serve, client }) => {
    serve((call) => call.pipe(call), 'bidi')
    const call = client.makeBidiStreamRequest('/echo/say', encode, String)
    for (const word of ['a', 'b', 'c']) call.write(word)
    return call.end().toArray()
  }),
  'gRPC: a graceful shutdown': scene(async ({ server, serve, client }) => {
    let stopped = Promise.resolve()
    serve((call, done) => {
      stopped = promisify(server.tryShutdown).call(server)
      setTimeout(echo, 50, call, done)
    })
    const reply = await say(client)
    await stopped
    return [reply, await say(client)]
  }),
  'gRPC: a forced shutdown': scene(({ server, serve, client }) => {
    serve(() => sleep(100).then(() => server.forceShutdown()))
    return say(client)
  }),
  'gRPC: keep-alive notices a silent path': scene(async ({ serve, port, connect }) => {
    const proxy = net.createServer((socket) => {
      const upstream = net.connect(port, HOST).on('error', () => {})
      socket
        .on('error', () => {})
        .pipe(upstream)
        .pipe(socket)
      serve(() => upstream.unpipe())
    })
    await once(proxy.listen(0, HOST), 'listening')
    const keepAlive = { 'grpc.keepalive_time_ms': 200, 'grpc.keepalive_timeout_ms': 200 }
    return say(connect(proxy.address().port, keepAlive)).finally(() => proxy.close())
  }),
}
