import { AsyncLocalStorage } from 'node:async_hooks'
import { once } from 'node:events'
import net from 'node:net'
import { buffer, text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { destroy, events, host, HUGE, listen, pair, stable } from '../sockets.ts'

/** Resolves with what the callback is given. */
function write(socket: net.Socket, data) {
  return new Promise((resolve) => socket.write(data, resolve)).then(stable)
}

export const programs = {
  async 'a buffer may be reused after the callback'() {
    const { client, peer } = await pair()
    const received = text(peer)
    const bytes = Buffer.alloc(200_000)
    for (const letter of 'abc') await write(client, bytes.fill(letter))
    bytes.fill('x')
    client.end()
    return (await received).match(/a+|b+|c+|x+/g)?.map((run) => [run[0], run.length])
  },

  async 'corked writes in several encodings'() {
    const { client, peer } = await pair()
    client.cork()
    for (const encoding of ['utf8', 'latin1', 'utf16le'] as const) client.write('é', encoding)
    client.write('ff', 'hex')
    client.write('')
    client.end(new Uint8Array([1, 2, 3]).subarray(1))
    return [await buffer(peer), client.bytesWritten, peer.bytesRead]
  },

  async 'small writes coalesce'() {
    const { client, peer } = await pair({ pauseOnConnect: true }, { noDelay: true })
    for (const part of 'abc') client.write(part)
    await sleep(20)
    const [chunk] = await once(peer.resume(), 'data')
    await destroy(client, peer)
    return String(chunk)
  },

  async 'a large write waits for the reader and is split'() {
    const { client, peer } = await pair({ pauseOnConnect: true })
    const log: unknown[] = []
    log.push(client.write(Buffer.alloc(HUGE), () => log.push('written')))
    const closed = events(client, log)
    client.on('drain', () => client.end())
    await sleep(20)
    log.push(client.writableLength, client.bytesWritten, peer.bytesRead)
    let largest = 0
    peer.on('data', ({ length }) => (largest = Math.max(largest, length))).resume()
    return [await closed, largest, peer.bytesRead]
  },

  async 'bytes written before the connection count once'() {
    const { server, port } = await listen()
    server.on('connection', (peer) => peer.pipe(peer))
    const client = net.connect(port, host).end('hello')
    const seen = [client.bytesWritten, await text(client), client.bytesWritten, client.bytesRead]
    server.close()
    return seen
  },

  async 'onread with one buffer, paused by its callback'() {
    const log: unknown[] = []
    const callback = (count, bytes) => {
      log.push(bytes.toString('utf8', 0, count))
      setTimeout(() => log.push('resume') && client.resume(), 2)
      return false
    }
    const { client, peer } = await pair({}, { onread: { buffer: Buffer.alloc(4), callback } })
    peer.end('0123456789')
    return [await events(client, log), client.bytesRead]
  },

  async 'onread with fresh buffers, and promises between reads'() {
    const log: unknown[] = []
    const callback = (count, bytes) => {
      log.push([count, bytes])
      queueMicrotask(() => log.push('microtask'))
    }
    const { client, peer } = await pair({}, { onread: { buffer: () => new Uint8Array(3), callback } })
    peer.end('abcde')
    return events(client, log)
  },

  async 'a half-open socket can still reply'() {
    const { client, peer } = await pair({ allowHalfOpen: true })
    client.end('question')
    await once(peer.resume(), 'end')
    const states = [client.readyState, peer.readyState]
    return Promise.all([Promise.resolve(states), events(peer.end('reply')), text(client)])
  },

  async 'writing after either side has ended'() {
    const { client, peer } = await pair()
    const closed = Promise.all([events(client), events(peer)])
    return [await write(client.end(), 'a'), await closed, await write(peer, 'b')]
  },

  async 'writing to a closed peer gives EPIPE'() {
    const { client, peer } = await pair({}, { allowHalfOpen: true })
    const closed = events(client)
    await Promise.all([destroy(peer), once(client, 'end')])
    const first = await write(client, 'a')
    await sleep(20)
    return [first, client.destroyed, await write(client, 'b'), await closed]
  },

  async resetAndDestroy() {
    const { client, peer } = await pair()
    return Promise.all([events(client), events(peer.resetAndDestroy()), events(new net.Socket().resetAndDestroy())])
  },

  async 'data that precedes a reset is delivered'() {
    const { client, peer } = await pair({ pauseOnConnect: true })
    client.write('last')
    client.resetAndDestroy()
    await sleep(20)
    const log: unknown[] = []
    await events(peer.on('data', (chunk) => log.push(String(chunk))).resume(), log)
    // Older versions of libuv mistake this reset for an orderly end. The simulator reports it on all, so that their traces stay equal.
    return Number(process.versions.uv.split('.')[1]) < 52 ? log[0] : log
  },

  async 'resetAndDestroy while connecting'() {
    const { server, port } = await listen({ pauseOnConnect: true })
    const [log, [peer]] = await Promise.all([
      events(net.connect(port, host).resetAndDestroy()),
      once(server, 'connection'),
    ])
    server.close()
    return [log, await events(peer.resume())]
  },

  async 'many writes in one tick are one chunk'() {
    const { client, peer } = await pair({}, { noDelay: true })
    for (let count = 0; count < 8; count++) client.write('a')
    const [chunk] = await once(peer, 'data')
    await destroy(client, peer)
    return String(chunk)
  },

  async 'a socket that does not read learns of a reset by writing'() {
    const { client, peer } = await pair({ pauseOnConnect: true })
    const closed = events(peer)
    client.resetAndDestroy()
    await sleep(20)
    return [peer.destroyed, peer.remoteAddress, await write(peer, 'a'), await closed]
  },

  async 'destroy with unread data resets'() {
    const { client, peer } = await pair({ pauseOnConnect: true })
    client.write('unread')
    await sleep(20)
    return Promise.all([events(client), events(peer.destroy())])
  },

  async 'destroy truncates a pending write'() {
    const { client, peer } = await pair()
    const log: unknown[] = []
    client.write(Buffer.alloc(HUGE), (error) => log.push(['written', stable(error)]))
    await Promise.all([events(client.destroy(), log), events(peer.resume())])
    return [log, peer.bytesRead > 0, peer.bytesRead < HUGE]
  },

  async 'a reset fails a pending write'() {
    const seen: unknown[] = []
    for (const pauseOnConnect of [true, false]) {
      const { client, peer } = await pair({ pauseOnConnect })
      const written = write(peer, Buffer.alloc(HUGE))
      client.resetAndDestroy()
      seen.push(await events(peer), await written)
    }
    return seen
  },

  async 'destroySoon delivers everything'() {
    const { client, peer } = await pair()
    client.write(Buffer.alloc(500_000))
    client.destroySoon()
    return [await Promise.all([events(client), events(peer.resume())]), peer.bytesRead]
  },

  async 'close comes after ticks and immediates'() {
    const { client, peer } = await pair()
    const log: unknown[] = []
    const closed = events(client.destroy(new Error('given up')), log)
    setImmediate(() => log.push('immediate'))
    process.nextTick(() => log.push('tick'))
    await Promise.all([closed, events(peer)])
    return log
  },

  async 'a timeout leaves the socket open and restarts with activity'() {
    const { client, peer } = await pair()
    const closed = events(client)
    peer.resume()
    await once(client.setTimeout(5), 'timeout')
    client.write('a')
    await once(client, 'timeout')
    const seen = [client.timeout, client.readyState, client.setTimeout(0).timeout]
    client.write('b')
    await sleep(20)
    client.end()
    return [seen, await closed]
  },

  async 'events run in the async context of connect'() {
    const storage = new AsyncLocalStorage()
    const { server, port } = await listen()
    server.on('connection', (peer) => peer.end('a'))
    const client = storage.run('client', () => net.connect(port, host))
    const seen: unknown[] = []
    for (const name of ['connect', 'data', 'end', 'close']) client.on(name, () => seen.push([name, storage.getStore()]))
    await once(client, 'close')
    server.close()
    return seen
  },
}
