/** How `message` handlers and loops over `events()` share a message. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { inspect } from 'node:util'
import { describe, expect, it, onTestFinished } from 'vitest'
import { range } from '../features/topics/support.ts'
import { startMembers, warningsOf } from '../support/members.ts'

async function loop(member, body) {
  for await (const event of member.events()) if (body(event) === 'break') break
}

it.each(['send', 'broadcast'])(
  'Each handler, loop and diagnostics subscriber gets its own value of a %s()',
  async (how) => {
    const { sim, members, names } = await startMembers()
    const seen = []
    const take = ({ data }) => void seen.push(data.items.pop())
    const onNotice = ({ message }) => take(message)
    subscribe('rollcall:message', onNotice)
    onTestFinished(() => unsubscribe('rollcall:message', onNotice))
    for (const _ of range(2)) {
      members[1].on('message', take)
      void loop(members[1], (event) => event.type === 'message' && take(event.message))
    }
    if (how === 'send') members[0].send(names[1], { items: ['only'] })
    else void members[0].broadcast({ items: ['only'] })
    await sim.run(1000)
    expect(seen).toEqual(range(5).fill('only'))
  },
)

it('readMessage does not run again for a loop that follows only the members', async () => {
  const read = []
  const { sim, members, names } = await startMembers({ options: () => ({ readMessage: (raw) => read.push(raw) }) })
  members[1].on('message', () => {})
  void loop(members[1], () => {})
  for (const id of range(3)) members[0].send(names[1], id)
  await sim.run(100)
  expect(read).toEqual(range(3))
})

describe('Beside a loop over events()', () => {
  async function sendBeside(body, waitMs) {
    const { sim, members, names } = await startMembers()
    const [handled, warnings] = [[], warningsOf(...members)]
    void loop(members[1], body)
    for (const id of range(20)) members[0].send(names[1], id)
    await sim.run(waitMs)
    const earlierWarnings = warnings.length
    members[1].on('message', ({ data }) => handled.push(data))
    members[0].send(names[1], 20)
    await sim.run(6000)
    return { handled, earlierWarnings, warnings, unhandled: members[1].stats().messaging.unhandled }
  }

  it.each([
    ['follows the members', ({ type, member }) => type === 'join' && member.name],
    ['logs each event', (event) => expect(inspect(event)).not.toContain('Getter')],
  ])('that %s, a later handler gets the messages that waited, in order', async (_title, body) => {
    expect(await sendBeside(body, 8000)).toMatchObject({ handled: range(21), warnings: [], unhandled: 0 })
  })

  it('a handler that comes after a minute is told what it has missed', async () => {
    expect(await sendBeside(() => {}, 61_000)).toMatchObject({
      handled: [20],
      earlierWarnings: 0,
      warnings: [{ code: 'ROLLCALL_OVERFLOW' }],
      unhandled: 20,
    })
  })

  it.each([500, 6000])('that reads the messages, a handler after %i ms gets none of them again', async (waitMs) => {
    expect(await sendBeside(({ message }) => message, waitMs)).toMatchObject({ handled: [20], warnings: [] })
  })
})

describe('The error of a handler whose caller has given up', () => {
  async function play(error, options = {}) {
    const { sim, members, names } = await startMembers({ options: () => options })
    const warnings = warningsOf(members[1])
    members[1].on(
      'message',
      ({ signal }) => new Promise((_, reject) => (signal.onabort = () => reject(error ?? signal.reason))),
    )
    await expect(sim.settle(members[0].ask(names[1], 1))).rejects.toMatchObject({ code: 'ROLLCALL_TIMEOUT' })
    await sim.run(1000)
    return warnings
  }

  it('is a warning, and the process goes on', async () => {
    const cause = new AggregateError([new Error('this mirror is down')])
    expect(await play(cause)).toMatchObject([
      { code: 'ROLLCALL_REMOTE', cause, message: expect.stringContaining('mirror is down') },
    ])
  })

  it('goes to onHandlerError instead, if there is one', async () => {
    const [error, errors] = [new Error('a bug'), []]
    expect(await play(error, { onHandlerError: (thrown) => errors.push(thrown) })).toEqual([])
    expect(errors).toEqual([error])
  })

  it('is silent if it is only the abort', async () => {
    expect(await play(undefined)).toEqual([])
  })
})
