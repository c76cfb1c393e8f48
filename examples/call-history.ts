/** Checks the history of calls to a service that issues ticket numbers. */
// #region test
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkProperty } from 'rollcall/sim'

test('tickets are in order', { timeout: 120_000 }, async ({ signal }) => {
  await checkProperty({
    signal,
    members: ['issuer', 'web1', 'web2'],
    faults: ['partition', 'pause'],
    service: ({ cluster }) => {
      let last = 0
      const ticket = cluster.method<void, number>('ticket')
      ticket.handle(() => ++last)
      return { next: () => ticket.call('issuer', undefined) }
    },
    calls: ['next'],
    call: (tickets) => tickets.next(),
    finally: {
      'tickets are unique and in order': (_sim, calls) => {
        const answered = calls.filter(({ error }) => error === undefined)
        assert.equal(new Set(answered.map(({ answer }) => answer)).size, answered.length)
        for (const call of answered) {
          const earlier = answered.filter(({ settledAtMs = Infinity }) => settledAtMs < call.atMs)
          assert.ok(earlier.every(({ answer }) => Number(answer) < Number(call.answer)))
        }
      },
    },
  })
})
// #endregion
