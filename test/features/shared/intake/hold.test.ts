import { expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { Registry } from '../../../../src/cluster/drain/work.ts'
import { Hold } from '../../../../src/features/shared/intake/hold.ts'
import { Inbox } from '../../../../src/features/shared/intake/inbox.ts'
import { Account } from '../../../../src/protocol/tools/memory.ts'
import { FakeSurroundings } from '../../../cluster/fakes.ts'

it('At half of the account, the hold drops the oldest messages of its longest line', () => {
  const surroundings = new FakeSurroundings()
  const context = { surroundings, unref: true, post() {}, memory: { received: new Account(6000) } }
  const hold = new Hold({ ...context, inbox: new Inbox(context), work: new Registry() })
  const [dropped, delivered] = [[], []]
  let isReady = false
  const add = (key, name, bytes) =>
    hold.add(key, {
      bytes,
      isReady: () => isReady,
      deliver: () => delivered.push(name),
      drop: () => dropped.push(name),
    })
  add('quiet', 'first', 100)
  for (const name of ['a', 'b', 'c', 'd']) add('flood', name, 1000)
  isReady = true
  hold.release()
  expect({ dropped, delivered }).toEqual({ dropped: ['a', 'b'], delivered: ['first', 'c', 'd'] })
})

it('A message that a reader of events() has looked at is not kept for a handler', async () => {
  await using sim = new Simulation({ seed: 1, members: 2, warm: true })
  await sim.run(1000)
  const events = sim.cluster('m1').events()
  sim.cluster('m0').send('m1', [1])
  await sim.run(100)
  const read = await Promise.all([events.next(), events.next()])
  expect(read.map(({ value }) => value.message?.data)).toEqual([undefined, [1]])
  const handled = []
  sim.cluster('m1').on('message', (message) => handled.push(message))
  await sim.run(10)
  expect(handled).toEqual([])
})
