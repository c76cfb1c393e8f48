import fs from 'node:fs'
import http from 'node:http'
import { expect, it } from 'vitest'
import { reportSvg } from '../../../../sim/report/html.ts'
import { pictureOf } from '../../../../sim/report/picture.ts'
import { answersNode, hosts } from '../hosts.ts'

answersNode()

it('A failure names the last requests, with what came of each, and so does the report', async () => {
  const server = (): http.Server => http.createServer((request, response) => void (request.url !== '/never' && response.writeHead(404).end())).listen(80)
  const client = (): void => {
    setTimeout(() => void fetch('http://a/orders', { method: 'POST', body: 'tea' }), 100)
    setTimeout(() => void http.get('http://a/never'), 200)
    setTimeout(() => void fetch('http://a/never', { signal: AbortSignal.timeout(50) }).catch(() => {}), 300)
    // These never get a connection.
    for (const url of ['http://a:81/refused', 'http://nobody/', 'http://10.9.9.9/silent']) {
      setTimeout(() => void http.get(url, { signal: AbortSignal.timeout(30) }).on('error', () => {}), 360)
      setTimeout(() => void fetch(new URL(url), { signal: AbortSignal.timeout(20) }).catch(() => {}), 370)
    }
  }
  const sim = hosts({ a: server, b: client })
  sim.always('it goes on', () => sim.now < 400)
  await expect(sim.run(1000)).rejects.toThrow([
    'The last requests:',
    '    100.000 ms  b: POST http://a/orders: 404 after 4 ms',
    '    200.000 ms  b: GET http://a/never: no answer yet',
    '    300.000 ms  b: GET http://a/never: given up after 50 ms',
    '    360.000 ms  b: GET http://a:81/refused: ECONNREFUSED after 2 ms',
    '    360.000 ms  b: GET http://nobody/: ENOTFOUND after 0 ms',
    '    360.000 ms  b: GET http://10.9.9.9/silent: given up after 30 ms',
    '    370.000 ms  b: GET http://a:81/refused: ECONNREFUSED after 2 ms',
    '    370.000 ms  b: GET http://nobody/: ENOTFOUND after 0 ms',
    '    370.000 ms  b: GET http://10.9.9.9/silent: given up after 20 ms',
    'The last events:',
  ].join('\n'))
})

it('A failure and the picture name what a disk has lost with its power, and when', async () => {
  const told = await Promise.all(Array.from({ length: 10 }, async (_, seed) => {
    const sim = hosts({ a: () => {} }, { seed })
    const touched: string[] = []
    sim.on('moment', (_host, moment, file) => touched.push(`${moment} ${file}`))
    await sim.run(10)
    await sim.call('a', () => fs.promises.writeFile('/data/a', 'a', { flush: true }))
    expect(touched).toEqual(['write /data/a', 'write /data/a', 'sync /data/a'])
    await sim.run(1000 - sim.now)
    sim.vanish('a')
    sim.restart('a')
    await sim.run(10)
    const isLost = !(await sim.call('a', () => fs.existsSync('/data/a')))
    const { message } = await sim.runUntil(() => false, { withinMs: 10 }).catch((error: Error) => error) as Error
    expect(/^Unsynced changes that a lost in the power failure at 1000\.000 ms:\n +1\d\.\d+ ms {2}create \/data\/a \(\/data was not synced after that\)$/m.test(message)).toBe(isLost)
    expect(reportSvg(sim.history).includes('>lost: create /data/a<')).toBe(isLost)
    expect(pictureOf(sim.history).bands.map(({ label }) => label)).toContain('a vanished and restarted')
    return isLost
  }))
  expect(new Set(told)).toEqual(new Set([true, false]))
})

it('What services say is in the picture however much they ask for, and a long wait for what never comes leaves it room', async () => {
  const server = (): http.Server => http.createServer((_, response) => response.end()).listen(80)
  const client = (): void => void setInterval(() => http.get('http://a/', (response) => response.resume()).on('error', () => {}), 200)
  const sim = hosts({ a: server, b: client })
  sim.at(1000, () => sim.crash('a'))
  sim.at(1500, () => sim.restart('a'))
  await sim.run(3000)
  sim.history.said({ number: 1 } as never, 'tea is served')
  await sim.run(37_000)
  const { scale, said, requests } = pictureOf(sim.history)
  expect([said.length, requests.length]).toEqual([1, 200])
  expect(scale.stretches.map(({ isCut }) => isCut)).toEqual([false, true, false])
  expect(scale.at(3000)).toBeGreaterThan(0.5)
  for (const ms of [0, 1234, 20_000, 39_000]) expect(scale.ms(scale.at(ms))).toBeCloseTo(ms, 6)
  expect(reportSvg(sim.history)).toContain('>tea is served<')
  expect(sim.chart()).toMatch(/^ +0 s .* \.+$/m)
})
