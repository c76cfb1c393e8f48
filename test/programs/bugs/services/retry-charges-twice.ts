// A payment goes to the owner of its account, and is retried after a timeout.
// Bug: the owner does not recognise a payment that it has booked already.
import assert from 'node:assert/strict'
import { ownersOf } from '../../../../src/index.ts'

export function options(buggy) {
  let booked: string[] = [] // the database
  return {
    onSimulation: () => {
      booked = []
    },
    service: ({ name, cluster }) => {
      let count = 0
      const book = (id) => {
        if (buggy || !booked.includes(id)) booked.push(id)
        return id
      }
      cluster.on('message', ({ data, reply }) => reply(book(data)))
      return {
        async pay(account) {
          const id = `${name}-${Date.now()}-${count++}`
          for (let attempt = 1; ; attempt++) {
            const [owner] = ownersOf(cluster.members(), account)
            try {
              return owner.name === name ? book(id) : await cluster.ask(owner.name, id)
            } catch (error) {
              if (attempt === 3) throw error
            }
          }
        },
      }
    },
    calls: ['alice', 'bob', 'carol'],
    call: (service, account) => service.pay(account),
    finally: {
      'no payment is booked twice': () => {
        for (const [i, id] of booked.entries()) assert.ok(booked.indexOf(id) === i, `payment ${id} was booked twice`)
      },
    },
  }
}

export const proof = {
  seed: 1,
  members: 3,
  steps: [
    { atMs: 3000, do: 'pause', host: 'm1', forMs: 1500 },
    { atMs: 3000, do: 'pause', host: 'm2', forMs: 1500 },
    ...['alice', 'bob', 'carol'].map((account) => ({ atMs: 3100, do: 'call', host: 'm0', with: account })),
  ],
}
