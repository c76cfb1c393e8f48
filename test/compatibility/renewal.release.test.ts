import { setTimeout } from 'node:timers/promises'
import { expect, it, onTestFinished } from 'vitest'
import { Cluster } from '../../src/index.ts'
import { RENEW_AFTER_DATAGRAMS } from '../../src/wire/key-ring.ts'
import { range, WITH_KEYS } from '../features/topics/support.ts'
import { advanceCounter, exchange, expectedOf, troubleOf } from '../wire/renewal.ts'
import { LAST_RELEASE, LIMIT, load } from './releases.ts'

const POLL = { timeout: 30_000 }

it(`A member of ${LAST_RELEASE} follows a renewal of the encryption counter`, LIMIT, async () => {
  const start = async (Class, name: string, seeds: string[]) => {
    const cluster = new Class({ ...WITH_KEYS, name, seeds, host: '127.0.0.1', port: 0 })
    onTestFinished(() => cluster.close())
    await cluster.start()
    return cluster
  }
  const Released = load(LAST_RELEASE).Cluster
  const current = await start(Cluster, 'current', [])
  const old = await start(Released, 'old', [current.self.address])
  const all = [current, old]
  await expect.poll(() => all.map((cluster) => cluster.members().length), POLL).toEqual([2, 2])
  const trouble = troubleOf(all)
  const ends = [exchange(current, 'old'), exchange(old, 'current')]
  await setTimeout(200)

  const before = current.self.instance
  advanceCounter(before, RENEW_AFTER_DATAGRAMS - 30)
  for (const round of range(30)) {
    for (const { send } of ends) send(round)
    await setTimeout(10)
  }
  await expect.poll(() => old.member('current').instance, POLL).not.toBe(before)
  for (const { received } of ends) await expect.poll(received, POLL).toEqual(expectedOf(30))
  expect(trouble.filter((line) => !line.includes('suspect'))).toEqual([])
})
