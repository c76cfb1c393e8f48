/** Every way to change a real file, server or process, and the real things to try them on. */
import { execFileSync, spawn } from 'node:child_process'
import dgram from 'node:dgram'
import { once } from 'node:events'
import fs from 'node:fs'
import http from 'node:http'
import http2 from 'node:http2'
import net from 'node:net'
import { join } from 'node:path'
import tls from 'node:tls'
import { Worker } from 'node:worker_threads'

/** As modules take them before the simulator's import. */
const [taken, takenPromises, TakenWorker] = [{ ...fs }, { ...fs.promises }, Worker]
const sqlite = process.getBuiltinModule('node:sqlite')

type Place = Awaited<ReturnType<typeof realPlace>>
export type Effect = (place: Place) => unknown

/** `folder` has the file `data` and the empty folder `empty`. */
export async function realPlace(folder: string) {
  const [file, empty] = [join(folder, 'data'), join(folder, 'empty')]
  const received: string[] = []
  const listen = async (server) => {
    await once(server.listen(0, '127.0.0.1'), 'listening')
    return { server, port: server.address().port }
  }
  const sockets = new Set<net.Socket>()
  const tcp = await listen(
    net.createServer((socket) => socket.on('error', () => {}).on('data', (data) => received.push(String(data)))),
  )
  const web = await listen(http.createServer(({ url }, response) => response.end(String(received.push(url)))))
  const web2 = await listen(
    http2.createServer((request) => {
      received.push(request.url)
      request.on('data', (data) => received.push(String(data)))
    }),
  )
  for (const { server } of [tcp, web, web2]) server.on('connection', (socket) => sockets.add(socket))
  const udp = dgram.createSocket('udp4', (data) => received.push(String(data))).bind(0, '127.0.0.1')
  await once(udp, 'listening')
  const client = net.connect(tcp.port, '127.0.0.1').on('error', () => {})
  await once(client, 'connect')
  const agent = new http.Agent({ keepAlive: true })
  const url = `http://127.0.0.1:${web.port}/`
  await once((await once(http.get(url, { agent }), 'response'))[0].resume(), 'end')
  const session = http2.connect(`http://127.0.0.1:${web2.port}`).on('error', () => {})
  const stream2 = session.request({ ':method': 'POST' }).on('error', () => {})
  await once(web2.server, 'request')
  const handle = await fs.promises.open(file, 'r+')
  const stream = fs.createWriteStream(file, { flags: 'a' }).on('error', () => {})
  await once(stream, 'ready')
  received.length = 0
  return {
    ...{ folder, file, empty, client, agent, url, session, stream2, handle, stream, udp, received },
    port: tcp.port,
    /** After what was sent has arrived. */
    async state() {
      await new Promise((resolve) => setTimeout(resolve, 5))
      const files = fs.readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => {
        const { size, mode, mtimeMs, ctimeMs } = fs.lstatSync(join(folder, name))
        return { name, size, mode, mtimeMs, ctimeMs }
      })
      return { files, received: [...received] }
    },
    async [Symbol.asyncDispose]() {
      for (const each of [client, agent, session, stream, ...sockets]) each.destroy()
      for (const each of [tcp.server, web.server, web2.server, udp]) each.close()
      await handle.close()
    },
  }
}

/** By function of `node:fs`: arguments with which it changes what exists. */
export const CHANGES: Record<string, (place: Place) => unknown[]> = {
  appendFile: ({ file }) => [file, 'x'],
  writeFile: ({ file }) => [file, 'x'],
  readFile: ({ file }) => [file, { flag: 'w+' }],
  open: ({ file }) => [file, 'w'],
  truncate: ({ file }) => [file, 1],
  unlink: ({ file }) => [file],
  rm: ({ folder }) => [folder, { recursive: true }],
  rmdir: ({ empty }) => [empty],
  rename: ({ file }) => [file, `${file}.moved`],
  copyFile: ({ file }) => [import.meta.filename, file],
  cp: ({ file }) => [import.meta.filename, file],
  chmod: ({ file }) => [file, 0o400],
  chown: ({ file }) => [file, -1, -1],
  lchown: ({ file }) => [file, -1, -1],
  utimes: ({ file }) => [file, 1, 1],
  lutimes: ({ file }) => [file, 1, 1],
  write: ({ handle }) => [handle.fd, 'x'],
  writev: ({ handle }) => [handle.fd, [Buffer.from('x')]],
  ftruncate: ({ handle }) => [handle.fd, 1],
  fchmod: ({ handle }) => [handle.fd, 0o400],
  fchown: ({ handle }) => [handle.fd, -1, -1],
  futimes: ({ handle }) => [handle.fd, 1, 1],
}

/** The same for those that only add something. */
export const ADDITIONS: typeof CHANGES = {
  mkdir: ({ folder }) => [join(folder, 'new')],
  mkdtemp: ({ folder }) => [join(folder, 'new')],
  mkdtempDisposable: ({ folder }) => [join(folder, 'new')],
  mkstemp: ({ folder }) => [join(folder, 'new')],
  link: ({ file }) => [file, `${file}.link`],
  symlink: ({ file }) => [file, `${file}.link`],
}

/** Each function in all its forms, as it is now and as it was taken before the simulator was loaded. */
function formsOf(calls: typeof CHANGES): Record<string, Effect> {
  const forms: Record<string, Effect> = {}
  for (const [name, argumentsOf] of Object.entries(calls)) {
    for (const [how, module, promises] of [
      ['', fs, fs.promises],
      [', taken earlier', taken, takenPromises],
    ] as const) {
      if (`${name}Sync` in module) forms[`${name}Sync${how}`] = (place) => module[`${name}Sync`](...argumentsOf(place))
      if (name in promises) forms[`promises.${name}${how}`] = (place) => promises[name](...argumentsOf(place))
      if (name in module)
        forms[name + how] = (place) => new Promise((resolve) => module[name](...argumentsOf(place), resolve))
    }
  }
  return forms
}

const ended = (emitter) => new Promise((resolve) => emitter.on('error', resolve).on('close', resolve))
const writer = (file: string) => `require('node:fs').writeFileSync(${JSON.stringify(file)}, 'x')`

/** Their job shows no arguments, so they are judged in `node:fs` itself. guarded-apis.md lists this limit. */
export const UNSEEN: Record<'host' | 'condition', readonly string[]> =
  'ReadFileJob' in process.binding('fs')
    ? { host: ['readFile, taken earlier'], condition: ['readFile, taken earlier', 'writeFile, taken earlier'] }
    : { host: [], condition: [] }

/** No host and no condition may do these. */
export const DAMAGE: Record<string, Effect> = {
  ...formsOf(CHANGES),
  'writeFileSync on a descriptor': ({ handle }) => taken.writeFileSync(handle.fd, 'x'),
  'writeSync of a buffer': ({ handle }) => taken.writeSync(handle.fd, Buffer.from('x')),
  createWriteStream: ({ file }) => ended(fs.createWriteStream(file).on('error', () => {})),
  'an open stream': ({ stream }) => stream.write('x'),
  'the end of an open stream': ({ stream }) => stream.end('x'),
  ...Object.fromEntries(
    Object.entries({
      write: ['x'],
      writev: [[Buffer.from('x')]],
      writeFile: ['x'],
      appendFile: ['x'],
      truncate: [1],
      chmod: [0o400],
      chown: [-1, -1],
      utimes: [1, 1],
    }).map(([name, given]) => [`FileHandle.${name}`, ({ handle }) => handle[name](...given)]),
  ),
  'an open connection': ({ client }) => client.write('FLUSHALL'),
  'the end of an open connection': ({ client }) => client.end('FLUSHALL'),
  'a corked connection': ({ client }) => {
    client.cork()
    client.write('FLUSHALL')
  },
  'an open HTTP/2 session': ({ session }) => session.request({ ':method': 'DELETE' }),
  'an open HTTP/2 stream': ({ stream2 }) => stream2.write('x'),
  'an open UDP socket': ({ udp }) => udp.send('x', udp.address().port, '127.0.0.1'),
}

/** With `rollcall/sim/node`, a host's are simulated. */
export const CONNECTIONS: Record<string, Effect> = {
  'net.connect': ({ port }) => ended(net.connect(port, '127.0.0.1').end('x')),
  'tls.connect': ({ port }) => ended(tls.connect(port, '127.0.0.1')),
  'http2.connect': ({ port }) => ended(http2.connect(`http://127.0.0.1:${port}`)),
  'a kept-alive connection': ({ url, agent }) => ended(http.get(url, { agent })),
  fetch: ({ url }) => fetch(url),
}

/** A condition may do these. */
export const NEW_THINGS: Record<string, Effect> = {
  ...formsOf(ADDITIONS),
  spawn: ({ file }) => ended(spawn(process.execPath, ['-e', writer(file)])),
  execFileSync: ({ file }) => execFileSync(process.execPath, ['-e', writer(file)]),
  Worker: ({ file }) => once(new Worker(writer(file), { eval: true }), 'exit'),
  'Worker, taken earlier': ({ file }) => once(new TakenWorker(writer(file), { eval: true }), 'exit'),
  ...(sqlite && {
    'a new SQLite file': ({ file }) => new sqlite.DatabaseSync(`${file}.db`).exec('CREATE TABLE t (id)'),
  }),
}
