/** The same requests go to a real server on loopback whose handler waits, and to a prompt one that the simulator slows down. */
import { once } from 'node:events'
import { Agent, createServer, request } from 'node:http'
import { buffer, text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { answersNode } from '../hosts.ts'

answersNode()

const BY_MS = 400

/** `/ran` lists the requests that it has handled. */
function serve(wait) {
  const ran = []
  return createServer(async (incoming, response) => {
    const body = buffer(incoming).catch(() => [])
    await wait()
    ran.push(incoming.url)
    response.end(incoming.url === '/ran' ? ran.join(' ') : `${(await body).length} bytes`)
  })
}

async function outcomesAt(host, port) {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 })
  const send = (path, { bytes = 0, givesUp = false } = {}) =>
    new Promise((resolve) => {
      const sentMs = performance.now()
      const outgoing = request({ host, port, path, agent, method: 'POST' }, async (response) => {
        // A real timer may fire a millisecond early.
        const delays = Math.min(2, Math.floor((performance.now() - sentMs + 5) / BY_MS))
        resolve({
          path,
          body: await text(response),
          reused: outgoing.reusedSocket,
          isLate: delays >= 1,
          ...(path === '/queued' && { delays }),
        })
      })
      outgoing.on('error', ({ code }) => resolve({ path, code })).end(Buffer.alloc(bytes))
      if (givesUp) setTimeout(() => outgoing.destroy(), BY_MS / 4)
    })
  const outcomes = [
    await send('/first'),
    await send('/upload', { bytes: 300_000 }),
    ...(await Promise.all([send('/ahead'), send('/queued')])),
    await send('/given-up', { givesUp: true }),
    await send('/ran'),
  ]
  agent.destroy()
  return outcomes
}

it('Callers get the same outcomes from a slow real server and a simulated one', async () => {
  const server = serve(() => sleep(BY_MS)).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const real = await outcomesAt('127.0.0.1', server.address().port).finally(() => server.close())

  await using sim = new Simulation({ seed: 1, members: 2, service: () => void serve(() => {}).listen(7000) })
  await sim.run(731)
  sim.slowService('m1', 60_000, BY_MS)
  expect(await sim.call('m0', () => outcomesAt('m1', 7000))).toEqual(real)
  expect(real.slice(-2)).toMatchObject([{ code: 'ECONNRESET' }, { body: expect.stringContaining('/given-up') }])
  // Each request was late once, the upload too.
  expect(Math.floor((sim.now - 731) / BY_MS)).toBe(5)
})
