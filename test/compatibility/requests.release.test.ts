/** Requests between this build and the last release, which has no methods, remote errors or cancellations. */
import { describe, expect, it, onTestFinished } from 'vitest'
import { ordinaryOptions } from '../ordinary.ts'
import { LAST_RELEASE, load } from './builds.ts'

const BUILDS = { old: load(LAST_RELEASE), current: load('current') }
const PATIENT = { timeoutMs: 60_000 }
const BRIEF = { timeoutMs: 1000 }

describe.each([false, true])('Beside a member of the last release (thread: %s),', (thread) => {
  /** Each replies with the request, throws at "throw", and ignores "ignore". */
  async function pair() {
    const [members, warnings, ignored] = [{}, [], []]
    for (const [name, { Cluster }] of Object.entries(BUILDS)) {
      const seeds = Object.values(members).map(({ self }) => self.address)
      const local = { name, host: '127.0.0.1', port: 0, seeds, thread, onHandlerError: () => {} }
      const cluster = new Cluster({ ...ordinaryOptions(name), ...local, suspicionFactor: 20 })
      onTestFinished(() => cluster.close())
      // A busy machine gives warnings of its own.
      cluster.on('warning', ({ code, message }) => /MESSAGE|OVERFLOW|TIMEOUT/.test(code) && warnings.push(message))
      cluster.on('message', (message) => {
        if (message.data === 'throw') throw new Error('broken')
        if (message.data === 'ignore') ignored.push(message)
        else message.reply(message.data)
      })
      await cluster.start()
      members[name] = cluster
    }
    await Promise.all(Object.values(members).map((cluster) => cluster.waitFor(2)))
    return { ...members, warnings, ignored }
  }

  it.each([
    ['current', 'old'],
    ['old', 'current'],
  ])('ask() from %s to %s gets replies, also after timeouts', async (from, to) => {
    const members = await pair()
    const ask = (data, options) => members[from].ask(to, data, options).catch(({ code }) => code)
    const data = [{ at: new Date(7), bytes: Uint8Array.of(1) }, null, 'x'.repeat(300_000)]
    expect(await Promise.all(data.map((each) => ask(each, PATIENT)))).toEqual(data)
    expect(await Promise.all([ask('throw', BRIEF), ask('ignore', BRIEF)])).toEqual(Array(2).fill('ROLLCALL_TIMEOUT'))
    expect(await ask('again', PATIENT)).toBe('again')
    expect(members.ignored.map(({ signal }) => signal?.aborted)).toEqual([to === 'old' ? undefined : false])
    expect(members.warnings).toEqual([])
  })

  it('a call times out, reaches no message handler, and leaves the stream intact', async () => {
    const { current, warnings, ignored } = await pair()
    const error = await current
      .method('take')
      .call('old', 'ignore', BRIEF)
      .catch((thrown) => thrown)
    expect(error).toMatchObject({ code: 'ROLLCALL_TIMEOUT', mayHaveRun: true })
    expect(await current.ask('old', 'again', PATIENT)).toBe('again')
    expect([warnings, ignored]).toEqual([[], []])
  })
})
