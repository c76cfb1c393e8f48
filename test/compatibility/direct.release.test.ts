import { describe, expect, it } from 'vitest'
import type { Cluster } from '../../src/index.ts'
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

  it.each(['0.2', '0.3'] as const)('hold only plain data for %s, and errors name the peer', LIMIT, async (release) => {
    const fleet = new Fleet(options)
    const current = await fleet.start('current', 'current')
    await current.run(({ cluster, state }) => {
      const warnings: string[] = []
      const sendDate = () => cluster.send('peer', { at: new Date(7) })
      Object.assign(state, { warnings, sendDate })
      cluster.on('warning', ({ message }) => warnings.push(message)).once('join', sendDate)
    })
    const old = await fleet.start('peer', release)
    const why = 'at is a Date, which "peer" cannot read because it runs a rollcall older than 0.4'
    const askWithDate = ({ cluster }) =>
      cluster.ask('peer', { at: new Date(7) }, { timeoutMs: 30_000 }).then(
        ({ echo }) => echo.at.getTime(),
        ({ message }) => message,
      )
    expect(await current.run(askWithDate)).toContain(why)
    await expect(current.run(({ state }) => (state.sendDate as () => boolean)())).rejects.toThrow(why)
    // Within the handler of the peer's join, send() does not know its release yet.
    expect(await current.run(({ cluster, state }) => [state.warnings, cluster.stats().messaging?.lost])).toEqual([
      [expect.stringContaining(why)],
      1,
    ])
    // What becomes plain data needs no upgrade.
    expect(
      await current.run(({ cluster }) =>
        cluster.ask('peer', [new URL('http://localhost/'), Array(20).fill(-200)], { timeoutMs: 30_000 }),
      ),
    ).toEqual({ echo: ['http://localhost/', Array(20).fill(-200)] })

    // The fleet's members only echo, so another one replies with a Date.
    await current.run(async ({ rollcall, cluster, state }, shared) => {
      const replier = new rollcall.Cluster({
        ...shared,
        name: 'replier',
        host: '127.0.0.1',
        port: 0,
        seeds: [cluster.self.address],
      })
      replier.on('warning', ({ message }) => (state.warning = message))
      replier.on('message', ({ reply }) => reply({ at: new Date(7) }))
      state.replier = replier
      await replier.start()
    }, options)
    const replies = await old.run(async ({ cluster }) => {
      const timeoutMs = 30_000
      await cluster.waitFor('replier', { timeoutMs })
      const names: string[] = []
      for await (const { from } of cluster.askAll(1, { timeoutMs })) names.push(from.name)
      return [names, await cluster.ask('replier', 1, { timeoutMs }).catch(({ message }) => message)]
    })
    expect(replies).toEqual([['current'], expect.stringContaining('cannot be sent')])
    expect(await current.run(({ state }) => state.warning)).toContain(why)
    await current.run(({ state }) => (state.replier as Cluster).leave())

    await fleet.stop(old)
    await fleet.start('peer', 'current')
    expect(await current.run(askWithDate)).toBe(7)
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
