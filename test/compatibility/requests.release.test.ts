/** Requests between this build and the last release, with their remote errors and cancellations. */
import { once } from 'node:events'
import { describe, expect, it, onTestFinished } from 'vitest'
import { ordinaryOptions } from '../ordinary.ts'
import { LAST_RELEASE, load } from './builds.ts'

const BUILDS = { old: load(LAST_RELEASE), current: load('current') }
const PATIENT = { timeoutMs: 60_000 }
const BRIEF = { timeoutMs: 1000 }

describe.each([false, true])('Beside a member of the last release (thread: %s),', (thread) => {
  /** Each replies with the request, throws at "throw", and keeps "ignore" open until it is cancelled. */
  async function pair() {
    const [members, warnings, cancelled] = [{}, [], []]
    for (const [name, { Cluster }] of Object.entries(BUILDS)) {
      const seeds = Object.values(members).map(({ self }) => self.address)
      const local = { name, host: '127.0.0.1', port: 0, seeds, thread, onHandlerError: () => {} }
      const cluster = new Cluster({ ...ordinaryOptions(name), ...local, suspicionFactor: 20 })
      onTestFinished(() => cluster.close())
      // A busy machine gives warnings of its own.
      cluster.on('warning', ({ code, message }) => /MESSAGE|OVERFLOW|TIMEOUT/.test(code) && warnings.push(message))
      const answer = async (data, { signal }) => {
        if (data === 'throw') throw new Error('broken')
        if (data === 'ignore') await once(signal, 'abort').then(() => cancelled.push(name))
        return data
      }
      cluster.on('message', async (message) => void message.reply(await answer(message.data, message)))
      cluster.method('take').handle(answer)
      await cluster.start()
      members[name] = cluster
    }
    await Promise.all(Object.values(members).map((cluster) => cluster.waitFor(2)))
    return { ...members, warnings, cancelled }
  }

  it.each([
    ['ask()', 'current', 'old'],
    ['ask()', 'old', 'current'],
    ['call()', 'current', 'old'],
    ['call()', 'old', 'current'],
  ])('%s from %s to %s gets replies and errors, and is cancelled at its timeout', async (kind, from, to) => {
    const { [from]: caller, warnings, cancelled } = await pair()
    const request = (data, options = PATIENT) =>
      kind === 'ask()' ? caller.ask(to, data, options) : caller.method('take').call(to, data, options)
    const data = [{ at: new Date(7), bytes: Buffer.of(1) }, null, 'x'.repeat(300_000)]
    expect(await Promise.all(data.map((each) => request(each)))).toEqual(data)
    await expect(request('throw')).rejects.toMatchObject({ code: 'ROLLCALL_REMOTE', remote: { reason: 'threw' } })
    await expect(request('ignore', BRIEF)).rejects.toMatchObject({ code: 'ROLLCALL_TIMEOUT' })
    expect(await request('again')).toBe('again')
    // A cancellation has a channel of its own, so the next request can overtake it.
    await expect.poll(() => cancelled, { timeout: PATIENT.timeoutMs }).toEqual([to])
    expect(warnings).toEqual([])
  })
})
