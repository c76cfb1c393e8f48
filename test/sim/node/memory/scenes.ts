/** What a program may leave open when it ends. Each scene is the body of an async function, after `PRELUDE`. */

export const PRELUDE = `
const http = require('node:http'), https = require('node:https'), net = require('node:net')
const { once } = require('node:events'), { PassThrough } = require('node:stream')
const sleep = require('node:timers/promises').setTimeout
const ignore = () => {}
const reply = (_, response) => response.end('done')
const begin = (_, response) => response.write('begun')
const serve = (onRequest) => http.createServer(onRequest).listen(80)
const get = (options) => http.get('http://localhost', options).on('error', ignore)`

export const SCENES: Readonly<Record<string, string>> = {
  'a graceful exit beside an idle connection': `
    const server = serve(reply)
    await (await fetch('http://localhost')).text()
    server.close(() => process.exit())`,
  'a graceful exit of an HTTPS server': `
    const server = https.createServer(reply).listen(443)
    await (await fetch('https://localhost')).text()
    server.close(() => process.exit())`,
  'closeAllConnections() and an exit': `
    const server = serve(begin)
    await fetch('http://localhost')
    server.closeAllConnections()
    process.exit()`,
  'a destroyed request and an exit': `
    serve(ignore)
    const request = get()
    await sleep(7)
    request.destroy(new Error('gave up'))
    process.exit()`,
  'an exit in the first listener of close': `
    serve(reply).prependListener('connection', (socket) => socket.on('close', () => process.exit()))
    net.connect(80).end()`,
  'an exit as a connection is accepted': `serve(reply).on('connection', () => process.exit()); get()`,
  'an exit in a request handler': `serve(() => process.exit()); get()`,
  'an exit after a refused request': `get().on('error', () => process.exit())`,
  'an exit just after a request': `serve(reply); await sleep(7); get(); process.exit()`,
  'an exit just after a request on an idle connection': `
    serve(reply)
    get((response) => response.resume())
    await sleep(7)
    get()
    process.exit()`,
  'a server on another stream': `http.createServer(ignore).emit('connection', new PassThrough())`,
  'a request on another stream': `get({ createConnection: () => new PassThrough({ write: ignore }) })`,
  'an unread response': `serve(begin); await fetch('http://localhost'); await once(get(), 'response')`,
  'an upgraded connection': `serve().on('upgrade', ignore); get({ headers: { connection: 'upgrade', upgrade: 'x' } })`,
  'an idle connection of the global agent': `serve(reply); get((response) => response.resume())`,
  'a graceful exit of an HTTP/2 server': `
    const http2 = require('node:http2'), server = http2.createServer(reply).listen(80)
    const session = http2.connect('http://localhost')
    await once(session.request().resume(), 'end')
    session.close()
    server.close(() => process.exit())`,
  'a listener of a combined signal': `
    exports.controller = new AbortController()
    AbortSignal.any([AbortSignal.timeout(1e6), exports.controller.signal]).addEventListener('abort', ignore)`,
  'a capturing listener of a combined signal': `
    AbortSignal.any([AbortSignal.timeout(1e6)]).addEventListener('abort', ignore, true)`,
  'the handler of a combined signal that has aborted': `AbortSignal.any([AbortSignal.timeout(3)]).onabort = ignore`,
  'a fetch with a combined signal': `
    serve(begin)
    await fetch('http://localhost', { signal: AbortSignal.any([AbortSignal.timeout(1e6)]) })`,
  'a fetch with a timeout': `serve(begin); await fetch('http://localhost', { signal: AbortSignal.timeout(1e6) })`,
  'a compression stream': `require('node:zlib').createGzip().on('data', ignore).write('text')`,
  'a UDP socket': `require('node:dgram').createSocket('udp4', ignore).bind(53)`,
  'a resolver': `exports.resolver = new (require('node:dns').Resolver)(); exports.resolver.resolve4('m0', ignore)`,
  'an open file': `exports.file = await require('node:fs/promises').open('/data/file', 'w')`,
  'a performance observer': `new PerformanceObserver(ignore).observe({ entryTypes: ['gc', 'mark'] })`,
  'a monitor of the event loop': `require('node:perf_hooks').monitorEventLoopDelay().enable()`,
  'a subscriber of a channel': `require('node:diagnostics_channel').subscribe('http.server.request.start', ignore)`,
  'an async hook': `require('node:async_hooks').createHook({ init: ignore }).enable()`,
  'an async store': `new (require('node:async_hooks').AsyncLocalStorage)().enterWith(ignore)`,
  'a finalizer': `(exports.registry = new FinalizationRegistry(ignore)).register(Object, ignore)`,
  'a global': `globalThis.leftBehind = ignore`,
  'a reader of stdin': `require('node:readline').createInterface(process.stdin).on('line', ignore)`,
}
