import { setTimeout } from 'node:timers/promises'
import { expect, it, onTestFinished } from 'vitest'
import { Cluster } from '../../src/index.ts'
import { RENEW_AFTER_DATAGRAMS } from '../../src/wire/key-ring.ts'
import { range, WITH_KEYS } from '../layers/topics/support.ts'
import { advanceCounter, exchange, expectedOf, troubleOf } from '../wire/renewal.ts'
import { LIMIT, load } from './releases.ts'

const POLL = { timeout: 30_000 }

it('Members of 0.2 and 0.3 follow a renewal of the encryption counter', LIMIT, async () => {
  const start = async (Class, name: string, seeds: string[]) => {
    const cluster = new Class({ ...WITH_KEYS, name, seeds, host: '127.0.0.1', port: 0 })
    onTestFinished(() => cluster.close())
    await cluster.start()
    return cluster
  }
  const [V2, V3] = [load('0.2').Cluster, load('0.3').Cluster]
  const current = await start(Cluster, 'current', [])
  const v2 = await start(V2, 'v2', [current.self.address])
  const v3 = await start(V3, 'v3', [current.self.address])
  const all = [current, v2, v3]
  await expect.poll(() => all.map((cluster) => cluster.members().length), POLL).toEqual([3, 3, 3])
  const trouble = troubleOf(all)
  const ends = [exchange(current, 'v3'), exchange(v3, 'current')]
  v2.on('message', ({ how, data, reply }) => how === 'ask' && reply(data))
  await setTimeout(200)

  const before = current.self.instance
  advanceCounter(before, RENEW_AFTER_DATAGRAMS - 30)
  for (const round of range(30)) {
    for (const { send } of ends) send(round)
    await setTimeout(10)
  }
  await expect.poll(() => [v2, v3].some((peer) => peer.member('current').instance === before), POLL).toBe(false)
  for (const { received } of ends) await expect.poll(received, POLL).toEqual(expectedOf(30))
  expect(await current.ask('v2', 'still there?')).toBe('still there?')
  expect(trouble.filter((line) => !line.includes('suspect'))).toEqual([])
})
