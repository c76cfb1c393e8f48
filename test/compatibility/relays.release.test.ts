import { describe, expect, it } from 'vitest'
import { KEYS } from '../features/topics/support.ts'
import { Fleet, type MemberProcess } from './fleet.ts'
import { LAST_RELEASE, LIMIT, type Version } from './releases.ts'

it('A sender warns of stuck streams to both versions, and tries a relay', LIMIT, async () => {
  // This profile keeps the stopped receivers listed until the warnings are due.
  const fleet = new Fleet({ profile: 'wan' })
  const sender = await fleet.start('sender', 'current')
  const relay = await fleet.start('relay', 'current')
  const receivers = [await fleet.start('old-receiver', LAST_RELEASE), await fleet.start('new-receiver', 'current')]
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
  expect(Object.values(oldStats.received.dropped).filter(Boolean)).toEqual([])
})

/** Runs in a member without the thread: notes the largest datagram to and from each port, and drops those of `state.cut`. */
function tapSockets({ state }) {
  const { prototype } = process.getBuiltinModule('node:dgram').Socket
  const { send, emit } = prototype
  Object.assign(state, { sent: {}, received: {} })
  function passes(largest, port, { length }) {
    largest[port] = Math.max(largest[port] ?? 0, length)
    return port !== state.cut
  }
  prototype.send = function (bytes, port, ...rest) {
    // A connected socket, which carries only probes, passes a callback in place of the port.
    if (typeof port !== 'number' || passes(state.sent, port, bytes)) send.call(this, bytes, port, ...rest)
    else process.nextTick(rest.at(-1), null)
  }
  prototype.emit = function (event, ...args) {
    return (event !== 'message' || passes(state.received, args[1].port, args[0])) && emit.call(this, event, ...args)
  }
}

/** Every member sends all the others a request of many datagrams, whose echo must be intact. */
async function exchange(members: readonly MemberProcess[]) {
  const data = { at: new Date(7), text: Array.from({ length: 20_000 }, (_, index) => index).join() }
  const ask = ({ cluster, messages }, name, value) =>
    cluster.ask(name, value, { timeoutMs: 60_000 }).finally(() => messages.splice(0))
  await Promise.all(
    members.flatMap((from) =>
      members
        .filter((to) => to !== from)
        .map(async (to) => expect(await from.run(ask, to.name, data)).toEqual({ echo: data })),
    ),
  )
}

describe(`Through an upgrade from ${LAST_RELEASE} and a rollback,`, () => {
  it.each([
    [...KEYS[0], 'relay'],
    [...KEYS[1], 'far'],
  ])('relays and large datagrams work %s', LIMIT, async (_title, options, threaded) => {
    const fleet = new Fleet(options)
    const start = (name: string, version: Version, port = 0) =>
      fleet.start(name, version, { port, thread: name === threaded }, async (member) => {
        if (name === 'near') await member.run(tapSockets)
      })
    const names = ['relay', 'near', 'far']

    async function check() {
      const [relay, near, far] = names.map((name) => fleet.members.find((member) => member.name === name))
      const forwarded = () => relay.run(({ cluster }) => cluster.stats().streams.forwarded)
      const before = await forwarded()
      await near.run(({ state }, cut) => void Object.assign(state, { cut, sent: {}, received: {} }), far.port)
      await exchange(fleet.members)
      await expect.poll(forwarded, LIMIT).toBeGreaterThan(before)
      const largest = await near.run(({ state }, port) => [state.sent[port], state.received[port]], relay.port)
      expect(Math.min(...largest)).toBeGreaterThan(1500)
      await near.run(({ state }) => delete state.cut)
    }

    // The relay restarts first, so that each version relays between two members of the other.
    for (const name of names) await start(name, LAST_RELEASE)
    await fleet.restartEachIntoOtherBuild({ start, exchange, check })
    await fleet.restartEachIntoOtherBuild({ start, exchange, check })
  })
})
