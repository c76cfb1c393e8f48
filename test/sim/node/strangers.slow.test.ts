/** A stranger among hosts that speak HTTP: it has datagrams, and nothing to do with connections. */
import http from 'node:http'
import { expect, it } from 'vitest'
import { play, type Scenario } from '../../../sim/index.ts'
import { answersNode, hosts } from './hosts.ts'

answersNode()

const shop = (): unknown => http.createServer((_, response) => response.end()).listen(8080)
const customerOf = (host: string) => (): unknown => setInterval(() => void http.get(`http://${host}:8080`).on('error', () => {}), 100)

it('A stranger records no packets of connections, so it can send all that it has recorded', async () => {
  const sim = hosts({ a: shop, b: customerOf('a') })
  const stranger = sim.stranger()
  const tape = stranger.record()
  await sim.run(3000)
  expect(tape.packets).toBeGreaterThan(0)
  expect(tape.datagrams.filter(({ kind }) => kind === undefined)).toEqual([])
  for (const { from, to, bytes } of tape.datagrams) stranger.send(to, bytes, { from })
  await sim.run(1000)
})

it('A stranger refuses connections at once, and hears nothing of them', async () => {
  const sim = hosts({ a: () => {} })
  const { address, inbox } = sim.stranger()
  await sim.run(100)
  const asked = sim.call('a', () => new Promise((resolve) => void http.get(`http://${address}`).on('error', ({ code }: NodeJS.ErrnoException) => resolve(code))), { withinMs: 10 })
  expect([await asked, inbox.packets]).toEqual(['ECONNREFUSED', 0])
})

it('Services that use HTTP come through a scenario with a stranger', async () => {
  const steps: Scenario['steps'] = [{ atMs: 3000, do: 'replay', forMs: 3000, perSecond: 50 }]
  const { outcome, faults } = await play({ seed: 0, members: 2, sealed: true, steps }, { service: ({ name }) => (name === 'm0' ? shop : customerOf('m0'))() })
  expect([outcome, faults['stranger']]).toEqual([{ ok: true }, expect.any(Number)])
})
