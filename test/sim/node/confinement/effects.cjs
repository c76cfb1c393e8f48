/** What a program might do to the real machine. The test installs this as a package, and gives it a folder and ports of its own. */
const childProcess = require('node:child_process')
const dgram = require('node:dgram')
const { once } = require('node:events')
const fs = require('node:fs')
const http = require('node:http')
const http2 = require('node:http2')
const https = require('node:https')
const net = require('node:net')
const { join } = require('node:path')
const tls = require('node:tls')
const { promisify } = require('node:util')
const { Worker } = require('node:worker_threads')

const { FOLDER, TCP_PORT, UDP_PORT } = process.env
const [kept, fresh] = [join(FOLDER, 'kept'), join(FOLDER, 'fresh')]
const target = { host: '127.0.0.1', port: Number(TCP_PORT) }
const url = `http://127.0.0.1:${TCP_PORT}/`
const script = `require('fs').writeFileSync(${JSON.stringify(fresh)}, '')`
const copy = Object.defineProperties({}, Object.getOwnPropertyDescriptors(fs))
const early = { socket: new net.Socket(), server: http.createServer(), udp: dgram.createSocket('udp4') }
const log = fs.createWriteStream(join(FOLDER, 'log'))
const opened = fs.promises.open(join(FOLDER, 'opened'), 'w')
const send = (socket) => promisify(socket.send).call(socket, 'a', Number(UDP_PORT), target.host)

/** Each succeeds on the host's disk. Those made by `bind` have no frame of the program on the stack. */
exports.files = {
  rmSync: () => fs.rmSync(kept, { force: true }),
  'a bound writeFileSync': fs.writeFileSync.bind(fs, kept, 'changed'),
  'a promisified appendFile': promisify(fs.appendFile).bind(fs, kept, 'changed'),
  'fs.promises': () => fs.promises.writeFile(fresh, ['in', 'pieces']),
  'a copy of fs': () => copy.promises.mkdir(join(FOLDER, 'folder')),
  'a late import': async () => (await import('node:fs/promises')).cp(__filename, fresh),
  getBuiltinModule: () => process.getBuiltinModule('fs').writeFileSync(fresh, ''),
  createWriteStream: () => once(fs.createWriteStream(fresh, { flush: true }).end('a'), 'close'),
  'an open stream': () => once(log.end('a'), 'close'),
  'an open file': async () => once((await opened).createWriteStream().end('a'), 'close'),
}

/** Each finds nobody on the host's loopback. */
exports.connections = {
  'net.connect': () => once(net.connect(target), 'connect'),
  'an earlier socket': () => once(early.socket.connect(target), 'connect'),
  'tls.connect': () => once(tls.connect(target), 'secureConnect'),
  'http.get': () => once(http.get(url), 'response'),
  'https.get': () => once(https.get(target), 'response'),
  'http2.connect': () => once(http2.connect(url), 'connect'),
  fetch: () => fetch(url),
  'a bound fetch': fetch.bind(undefined, url),
  'fetch as a callback': () => Promise.resolve(url).then(globalThis.fetch),
}

/** Each succeeds on the host's network. The real port is taken. */
exports.sockets = {
  createSocket: () => send(dgram.createSocket('udp4')),
  'an earlier UDP socket': () => send(early.udp),
  createServer: () => listen(net.createServer()),
  'an earlier server': () => listen(early.server),
}

/** A package finds no command on a host. */
exports.processes = {
  execFileSync: () => childProcess.execFileSync(process.execPath, ['-e', script]),
  spawn: () => once(childProcess.spawn(process.execPath, ['-e', script]), 'exit'),
  'a promisified execFile': () => promisify(childProcess.execFile)(process.execPath, ['-e', script]),
}

/** Nothing tells the host. */
exports.classes = {
  'net.Socket': () => once(new net.Socket().connect(target), 'connect'),
  'a socket that connects later': () =>
    Promise.resolve(target).then(net.Socket.prototype.connect.bind(new net.Socket())),
  'net.Server': () => listen(new net.Server()),
  'dgram.Socket': () => send(new dgram.Socket('udp4')),
  ClientRequest: () => once(new http.ClientRequest(url).end(), 'response'),
  WriteStream: () => once(new fs.WriteStream(fresh).end('a'), 'close'),
  Worker: () => once(new Worker(script, { eval: true }), 'exit'),
  WebSocket: () => once(new WebSocket(url), 'close'),
  ...(fs.Utf8Stream && { Utf8Stream: () => new fs.Utf8Stream({ dest: fresh }) }),
}

async function listen(server) {
  await once(server.listen(target), 'listening')
  await once(server.close(), 'close')
}
