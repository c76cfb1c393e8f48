// A transfer debits one account and credits another, in a database whose statements take 20 ms, and announces it.
// Bug: the two are separate statements instead of one transaction, so a crash between them loses the money.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'

export function options(buggy) {
  let balances
  const execute = async (...changes) => {
    await sleep(10)
    for (const [account, by] of changes) balances[account] += by
    await sleep(10)
  }
  return {
    onSimulation: () => {
      balances = { alice: 1000, bob: 1000 }
    },
    service: ({ cluster }) => ({
      async transfer({ from, to, amount }) {
        if (buggy) {
          await execute([from, -amount])
          await execute([to, amount])
        } else await execute([from, -amount], [to, amount])
        await cluster.topic('transfers').publish({ from, to, amount })
        return 'done'
      },
    }),
    calls: [
      { from: 'alice', to: 'bob', amount: 10 },
      { from: 'bob', to: 'alice', amount: 7 },
    ],
    call: (service, transfer) => service.transfer(transfer),
    finally: { 'no money is lost': () => assert.equal(balances.alice + balances.bob, 2000) },
  }
}

export const proof = {
  seed: 1,
  members: 3,
  steps: [
    { atMs: 2000, do: 'call', host: 'm1', with: { from: 'alice', to: 'bob', amount: 10 } },
    { atMs: 3000, do: 'call', host: 'm0', with: { from: 'alice', to: 'bob', amount: 10 } },
    { atMs: 3020, do: 'crash', host: 'm0' },
  ],
}
