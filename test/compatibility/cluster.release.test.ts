import { randomBytes, randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { Fleet, type MemberProcess } from './fleet.ts'
import { cli, LIMIT, temporaryFolder } from './releases.ts'

const KEY = randomBytes(32).toString('base64')
const folder = temporaryFolder()

/** Every member sends, asks and broadcasts to all the others. Resolves when everything has arrived intact. */
async function exchange(members: readonly MemberProcess[]) {
  const payload = { id: randomUUID(), values: ['größe', 1.5, -7, true, null] }
  await Promise.all(
    members.map(async (member) => {
      const peers = members.filter((other) => other !== member).map(({ name }) => name)
      const { replies, received } = await member.run(
        async ({ cluster, messages }, names, data) => {
          for (const name of names) cluster.send(name, data)
          const answers = await Promise.all(names.map((name) => cluster.ask(name, data, { timeoutMs: 30_000 })))
          await cluster.broadcast(data)
          const arrived = () => messages.filter((message) => Object(message.data).id === data.id)
          while (arrived().length < 3 * names.length) await new Promise((resolve) => cluster.once('message', resolve))
          return { replies: answers, received: arrived() }
        },
        peers,
        payload,
      )
      expect(replies).toEqual(peers.map(() => ({ echo: payload })))
      const expected = peers.flatMap((from) =>
        ['send', 'ask', 'broadcast'].map((how) => ({ from, how, data: payload })),
      )
      expect(new Set(received)).toEqual(new Set(expected))
    }),
  )
}

async function exchangeDuring(change: Promise<unknown>, members: readonly MemberProcess[]) {
  const done = new AbortController()
  const traffic = async () => {
    while (!done.signal.aborted) await exchange(members)
  }
  await Promise.all([change.finally(() => done.abort()), traffic()])
}

async function expectNoDuplicatesOrFailures(fleet: Fleet) {
  for (const log of await fleet.runAll(({ messages, leaves }) => ({ messages, leaves }))) {
    expect(new Set(log.messages.map((message) => JSON.stringify(message))).size).toBe(log.messages.length)
    expect(log.leaves.filter(({ reason }) => reason !== 'left')).toEqual([])
  }
}

describe.each([
  ['with keys', { keys: [KEY] }],
  ['without keys', {}],
])('Processes of 0.2 and this build, %s,', (_title, options) => {
  it('lose no message during a rolling upgrade and a rollback', LIMIT, async () => {
    const fleet = new Fleet(options)
    for (const name of ['a', 'b', 'c']) await fleet.start(name, '0.2', { metadata: '0.2' })
    for (const version of ['current', '0.2'] as const) {
      for (const member of fleet.members) {
        const others = fleet.members.filter((other) => other !== member)
        // The same name and port, so that peers must discard what they knew about the previous instance.
        const restart = () => fleet.start(member.name, version, { port: member.port, metadata: version })
        await exchangeDuring(fleet.stop(member).then(restart), others)
        await exchange(fleet.members)
        await expectNoDuplicatesOrFailures(fleet)
      }
      const seen = await fleet.runAll(({ cluster }) => cluster.members().map(({ metadata }) => metadata))
      expect(seen.flat()).toEqual(Array(9).fill(version))
    }
  })

  it('see each other’s metadata updates and crashes', LIMIT, async () => {
    const fleet = new Fleet(options)
    await fleet.start('a', 'current')
    await fleet.start('b', '0.2')
    const victims = [await fleet.start('c', 'current'), await fleet.start('d', '0.2')]
    await fleet.runAll(({ cluster }) => cluster.setMetadata({ owner: cluster.self.name, shards: [1, 2] }))
    await fleet.converged()
    for (const victim of victims) await fleet.stop(victim, 'kill')
    const failures = victims.map(({ name }) => ({ name, reason: 'failed' }))
    expect(await fleet.runAll(({ leaves }) => leaves)).toEqual([failures, failures])
  })
})

describe('An encrypted cluster of 0.2 and this build', LIMIT, () => {
  it('rotates to a key made by 0.2, whose key file the command lines of both versions read', async () => {
    const fleet = new Fleet({ keys: [KEY] })
    const [old, current] = [await fleet.start('old-member', '0.2'), await fleet.start('new-member', 'current')]
    const text = await cli('0.2', 'rollcall', 'key')
    for (const [step, key] of [
      ['add', text.trim()],
      ['use', text.trim()],
      ['remove', KEY],
    ] as const) {
      for (const member of fleet.members) {
        await member.run(({ cluster }, method, value) => cluster.keys[method](value), step, key)
        await exchange(fleet.members)
      }
    }
    await expectNoDuplicatesOrFailures(fleet)

    const file = join(folder, 'rollcall.key')
    writeFileSync(file, `${text}${KEY}\n`)
    for (const [version, seed] of [
      ['current', old],
      ['0.2', current],
    ] as const) {
      const listed = await cli(version, 'rollcall', 'members', seed.address, '--key-file', file, '--patience', '30s')
      for (const { name } of fleet.members) expect(listed).toContain(name)
    }
  })
})
