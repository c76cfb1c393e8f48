// Three members share a list of blocked cards. A write and a read each need two of them, and members exchange lists on a join.
// Bug: while one member is away, the second copy is only a hint in memory. It is lost if the partition moves and its holder restarts.
import assert from 'node:assert/strict'

export function options(buggy) {
  let disks
  return {
    members: 3,
    onSimulation: () => {
      disks = { m0: new Set(), m1: new Set(), m2: new Set() }
    },
    service: ({ name, cluster }) => {
      const [disk, hints] = [disks[name], new Set()]
      const known = () => [...disk, ...hints]
      const askAny = (data) => Promise.any(cluster.peers().map((peer) => cluster.ask(peer.name, data)))
      let count = 0
      cluster.on('join', (peer) => cluster.send(peer.name, { cards: known() }))
      cluster.on('message', ({ data: { cards, isHint }, how, reply }) => {
        for (const card of cards) (buggy && isHint ? hints : disk).add(card)
        if (how === 'ask') reply(known())
      })
      return {
        async block() {
          const card = `${cluster.self.instance}-${count++}`
          disk.add(card)
          await askAny({ cards: [card], isHint: cluster.size < 3 })
          return card
        },
        read: async () => [...(await askAny({ cards: [] })), ...known()],
      }
    },
    calls: ['block', 'read'],
    call: (service, what) => service[what](),
    finally: {
      'a blocked card is on every later list': (_sim, calls) => {
        const answered = (what) => calls.filter((call) => call.with === what && call.answer !== undefined)
        for (const read of answered('read')) {
          for (const { answer: card, settledAtMs } of answered('block')) {
            assert.ok(settledAtMs >= read.atMs || read.answer.includes(card), `${read.host} misses ${card}`)
          }
        }
      },
    },
  }
}

export const needs = 'harsh'

export const proof = {
  seed: 1,
  members: 3,
  steps: [
    { atMs: 2000, do: 'partition', groups: [['m0']] },
    { atMs: 14000, do: 'call', host: 'm1', with: 'block' },
    { atMs: 15000, do: 'partition', groups: [['m1']] },
    { atMs: 15010, do: 'restart', host: 'm2' },
    { atMs: 22000, do: 'call', host: 'm0', with: 'read' },
    { atMs: 25000, do: 'heal' },
  ],
}
