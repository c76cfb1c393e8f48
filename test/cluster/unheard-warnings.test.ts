import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { Cluster } from '../../src/index.ts'
import { ordinaryOptions, podName } from '../ordinary.ts'

let emitWarning
beforeEach(() => void (emitWarning = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})))
afterEach(() => emitWarning.mockRestore())

const codes = () => emitWarning.mock.calls.map(([, { code }]) => code)

/** Each such key gives a warning. */
const textKey = (text) => Buffer.from(text.padEnd(32, '.'))

/** Warns at its start that `hungAfterMs` has no effect. */
function misconfigured(options = {}) {
  const name = podName(0)
  const cluster = new Cluster({
    name,
    host: '127.0.0.1',
    port: 0,
    hungAfterMs: 5000,
    ...ordinaryOptions(name),
    ...options,
  })
  onTestFinished(() => cluster.close())
  return cluster
}

it('passes a warning that nobody hears to the process, with its code', async () => {
  await misconfigured().start()
  const message = expect.stringMatching(/^hungAfterMs has no effect/)
  expect(emitWarning.mock.calls).toEqual([[message, { type: 'RollcallWarning', code: 'ROLLCALL_OPTIONS' }]])
})

it('does so once per code and cluster', async () => {
  for (const cluster of [misconfigured(), misconfigured()]) {
    await cluster.start()
    cluster.on('message', ({ reply }) => reply(Symbol('cannot be sent')))
    await cluster.ask(cluster.self.name, 1, { local: true }).catch(() => {})
    for (const text of ['a placeholder', 'another one']) cluster.keys.add(textKey(text))
  }
  const once = ['ROLLCALL_OPTIONS', 'ROLLCALL_MESSAGE', 'ROLLCALL_KEY']
  expect(codes()).toEqual([...once, ...once])
})

it('leaves it to a handler for as long as there is one', async () => {
  const cluster = misconfigured()
  const handler = vi.fn()
  cluster.once('warning', handler)
  await cluster.start()
  expect([handler.mock.calls.length, codes()]).toEqual([1, []])
  cluster.keys.add(textKey('a placeholder'))
  expect(codes()).toEqual(['ROLLCALL_KEY'])
})

it('leaves it to a subscriber of the diagnostics channel', async () => {
  const subscriber = vi.fn()
  subscribe('rollcall:warning', subscriber)
  onTestFinished(() => unsubscribe('rollcall:warning', subscriber))
  await misconfigured().start()
  expect([subscriber.mock.calls.length, codes()]).toEqual([1, []])
})

it.each([undefined, () => {}])('never does so for a simulated member (service: %s)', async (service) => {
  const sim = new Simulation({ seed: 1, members: 2, options: () => ({ hungAfterMs: 5000 }), service })
  const handler = vi.fn()
  sim.cluster('m0').on('warning', handler)
  await sim.run(317)
  expect([handler.mock.calls.length, codes()]).toEqual([1, []])
})

it.each([
  ['a method', (on, fail) => on.method('save').handle(fail), (by) => by.method('save').call(by.self.name, 1)],
  ['ask()', (on, fail) => on.on('message', fail), (by) => by.ask(by.self.name, 1, { local: true })],
])(
  'passes on what the handler of %s throws after close(), although warnings have a handler',
  async (_, listen, call) => {
    const codesHeard = []
    const cluster = misconfigured().on('warning', ({ code }) => codesHeard.push(code))
    const [begun, saved] = [Promise.withResolvers(), Promise.withResolvers()]
    listen(cluster, () => (begun.resolve(), saved.promise))
    await cluster.start()
    call(cluster).catch(() => {})
    await begun.promise
    await cluster.close()
    saved.reject(new Error('the disk is full'))
    await vi.waitUntil(() => codes().length > 0)
    expect(emitWarning.mock.calls).toMatchObject([
      [expect.stringContaining('the disk is full'), { code: 'ROLLCALL_REMOTE' }],
    ])
    expect(codesHeard).not.toContain('ROLLCALL_REMOTE')
  },
)
