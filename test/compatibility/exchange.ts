/** Direct messages, requests and broadcasts between all members of a fleet. */
import { randomUUID } from 'node:crypto'
import { expect } from 'vitest'
import type { Fleet, MemberProcess } from './fleet.ts'

/** Every member sends, asks and broadcasts to all the others. Resolves when everything has arrived intact. */
export async function exchange(members: readonly MemberProcess[]) {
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

export async function expectNoDuplicates(fleet: Fleet) {
  for (const log of await fleet.runAll(({ messages }) => messages)) {
    expect(new Set(log.map((message) => JSON.stringify(message))).size).toBe(log.length)
  }
}
