import { describe, expect, it } from 'vitest'
import { Fleet } from './fleet.ts'
import { LIMIT } from './releases.ts'

const KEY = Buffer.alloc(32, 7).toString('base64')
const WHY = 'the limit is 900 because "peer" runs rollcall 0.2'

/** The length of the echo, or the error's message. */
function ask({ cluster }, name, length) {
  return cluster.ask(name, 'x'.repeat(length), { timeoutMs: 30_000 }).then(
    ({ echo }) => echo.length,
    ({ message }) => message,
  )
}

describe.each([
  ['with keys', { keys: [KEY] }],
  ['without keys', {}],
])('Direct messages between processes, %s,', (_, options) => {
  it('keep the limits of 0.2 until that peer is upgraded, and errors say why', LIMIT, async () => {
    const fleet = new Fleet(options)
    const current = await fleet.start('current', 'current')
    await current.run(({ cluster, state }) => {
      cluster
        .on('warning', ({ code, message }) => (state[code] = message))
        .on('join', ({ name }) => {
          try {
            state.sentAtJoin = cluster.send(name, 'x'.repeat(898))
          } catch ({ message }) {
            state.sentAtJoin = message
          }
        })
    })
    const old = await fleet.start('peer', '0.2')
    // A string takes three bytes more than its length, and its echo nine.
    expect([await current.run(ask, 'peer', 891), await old.run(ask, 'current', 891)]).toEqual([891, 891])
    expect(await current.run(({ cluster }) => cluster.send('peer', 'x'.repeat(897)))).toBe(true)
    expect(await current.run(ask, 'peer', 898)).toContain(WHY)
    expect(await old.run(ask, 'current', 892)).toContain('cannot be sent')
    const saysWhy = expect.stringContaining(WHY)
    expect(await current.run(({ state }) => state)).toMatchObject({ sentAtJoin: saysWhy, ROLLCALL_MESSAGE: saysWhy })
    expect(
      await fleet.runAll(async ({ cluster }) => (await cluster.askAll(1, { timeoutMs: 30_000 }).next()).value.data),
    ).toEqual([{ echo: 1 }, { echo: 1 }])

    await fleet.stop(old)
    await fleet.start('peer', 'current')
    expect(await current.run(({ state }) => state.sentAtJoin)).toBe(true)
    expect(await current.run(ask, 'peer', 1024 * 1024)).toBe(1024 * 1024)
  })

  it('reach both versions when the sender exits in the same tick', LIMIT, async () => {
    const fleet = new Fleet(options)
    const receivers = [await fleet.start('old', '0.2'), await fleet.start('new', 'current')]
    const sender = await fleet.start('sender', 'current')
    await expect(
      sender.run(({ cluster }) => {
        for (const { name } of cluster.peers()) for (let index = 0; index < 50; index++) cluster.send(name, index)
        process.exit()
      }),
    ).rejects.toThrow('exited with 0')
    for (const receiver of receivers) {
      const received = await receiver.run(async ({ cluster, messages }) => {
        while (messages.length < 50) await new Promise((resolve) => cluster.once('message', resolve))
        return messages.map(({ data }) => data)
      })
      expect(new Set(received)).toEqual(new Set(Array(50).keys()))
    }
  })
})
