import { expect, it } from 'vitest'
import { Fleet } from './fleet.ts'
import { LIMIT } from './releases.ts'

it('A sender warns of stuck streams to both versions, and tries no member of 0.3 as a relay', LIMIT, async () => {
  // This profile keeps the stopped receivers listed until the warnings are due.
  const fleet = new Fleet({ profile: 'wan' })
  const sender = await fleet.start('sender', 'current')
  const relay = await fleet.start('relay', 'current')
  const receivers = [await fleet.start('old-receiver', '0.3'), await fleet.start('new-receiver', 'current')]
  const pids = await Promise.all(receivers.map((receiver) => receiver.run(() => process.pid)))

  for (const pid of pids) process.kill(pid, 'SIGSTOP')
  const warnings = await sender.run(async ({ cluster }) => {
    const messages = []
    cluster.on('warning', ({ code, message }) => code === 'ROLLCALL_TIMEOUT' && messages.push(message))
    for (const name of ['old-receiver', 'new-receiver']) cluster.send(name, 'stuck')
    while (messages.length < 2) await new Promise((resolve) => cluster.once('warning', resolve))
    return messages.toSorted((a, b) => a.localeCompare(b))
  })
  for (const pid of pids) process.kill(pid, 'SIGCONT')

  expect(warnings).toEqual([expect.stringContaining('"new-receiver"'), expect.stringContaining('"old-receiver"')])
  for (const receiver of receivers)
    await expect.poll(() => receiver.run(({ messages }) => messages), LIMIT).toMatchObject([{ data: 'stuck' }])
  const [relayStats, oldStats] = await Promise.all(
    [relay, receivers[0]].map((member) => member.run(({ cluster }) => cluster.stats())),
  )
  expect(relayStats.streams.forwarded).toBeGreaterThan(0)
  // A probe for the other receiver would have waited in its socket, and been counted here.
  expect(oldStats.protocol.ignored.misdirected).toBe(0)
  expect(Object.values(oldStats.received.dropped).filter(Boolean)).toEqual([])
})
