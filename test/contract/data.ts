/** Every path that carries the service's data delivers it in the same form. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { createObjects } from '../../src/features/objects/index.ts'
import { type ContractDriver, stage } from './world.ts'

const PATIENT = { timeoutMs: 10_000 }
const LOCAL = { ...PATIENT, local: true }
const firstAnswer = async (answers) => (await answers.next()).value.data

const atHandler = (cluster, take) => cluster.on('message', ({ data, reply }) => (take(data), reply(null)))
const atMethod = (cluster, take) => cluster.method('take').handle(take)
const replying = (cluster, value) => cluster.on('message', ({ reply }) => reply(value))
const returning = (cluster, value) => cluster.method('give').handle(() => value)

async function atLoop(cluster, take) {
  for await (const { type, message } of cluster.events()) if (type === 'message') take(message.data)
}

/** Defines the method on both members, either of which may own the key. */
function objectMethod(members, kind, run) {
  const store = { load: async () => ({ state: {} }), save: async () => true, version: async () => undefined }
  return members.map((member) => createObjects(member, 'rows', store)[kind]('run', run))[0]
}

/** Each sends `value`, and gives `take` what arrives. */
const REQUESTS = {
  'a topic': ({ a, b }, value, take) => (b.topic('t').subscribe(take), a.topic('t').publish(value)),
  'a local topic': ({ a }, value, take) => (a.topic('t').subscribe(take, { local: true }), a.topic('t').publish(value)),
  'send()': ({ a, b }, value, take) => (atHandler(b, take), a.send('b', value)),
  'a local send()': ({ a }, value, take) => (atHandler(a, take), a.send('a', value)),
  'send() to an events() loop': ({ a, b }, value, take) => (void atLoop(b, take), a.send('b', value)),
  'ask()': ({ a, b }, value, take) => (atHandler(b, take), a.ask('b', value, PATIENT)),
  'a local ask()': ({ a }, value, take) => (atHandler(a, take), a.ask('a', value, LOCAL)),
  'a call': ({ a, b }, value, take) => (atMethod(b, take), a.method('take').call('b', value, PATIENT)),
  'a local call': ({ a }, value, take) => (atMethod(a, take), a.method('take').call('a', value, PATIENT)),
  "an object's write": ({ a, b }, value, take) => objectMethod([a, b], 'write', (_, input) => take(input))('k', value),
  "an object's read": ({ a, b }, value, take) => objectMethod([a, b], 'read', (_, input) => take(input))('k', value),
}

/** These take only plain data. */
const BROADCASTS = {
  'broadcast()': ({ a, b }, value, take) => (atHandler(b, take), a.broadcast(value)),
  'broadcast() to an events() loop': ({ a, b }, value, take) => (void atLoop(b, take), a.broadcast(value)),
  'askAll()': ({ a, b }, value, take) => (atHandler(b, take), a.askAll(value, PATIENT).next()),
  'askAll() with to': ({ a, b }, value, take) => (atHandler(b, take), a.askAll(value, { to: () => true }).next()),
}

/** Each resolves with the reply `value`. */
const REPLIES = {
  'the reply to ask()': ({ a, b }, value) => (replying(b, value), a.ask('b', null, PATIENT)),
  'the reply to a local ask()': ({ a }, value) => (replying(a, value), a.ask('a', null, LOCAL)),
  'the reply to a call': ({ a, b }, value) => (returning(b, value), a.method('give').call('b', null, PATIENT)),
  'the reply to a local call': ({ a }, value) => (returning(a, value), a.method('give').call('a', null, PATIENT)),
  "the result of an object's write": ({ a, b }, value) => objectMethod([a, b], 'write', () => value)('k'),
  "the result of an object's read": ({ a, b }, value) => objectMethod([a, b], 'read', () => value)('k'),
}

/** These skip a reply that cannot be sent. */
const ANSWERS = {
  'a reply to askAll()': ({ a, b }, value) => (replying(b, value), firstAnswer(a.askAll(null, PATIENT))),
  'a reply to askAll() with to': ({ a, b }, value) => (
    replying(b, value),
    firstAnswer(a.askAll(null, { ...PATIENT, to: () => true }))
  ),
}

const PATHS = { ...REQUESTS, ...BROADCASTS, ...REPLIES, ...ANSWERS }

export function dataContract(driver: ContractDriver): void {
  describe(`data over ${driver.title}`, () => {
    let world
    beforeEach(() => void (world = driver.open()))
    afterEach(() => world.end())
    const { first, joined } = stage(() => world)

    async function pair(options = {}) {
      const a = await first(options)
      const b = await joined(a, { ...options, name: 'b' })
      // A test may end before its last message is acknowledged.
      for (const member of [a, b]) member.on('warning', () => {})
      await world.settle(Promise.all([a.waitFor('b'), b.waitFor('a')]))
      return { a, b }
    }

    function carried(path, members, value) {
      const { promise, resolve } = Promise.withResolvers()
      const result = Promise.try(PATHS[path], members, value, resolve)
      return world.settle(path in REPLIES || path in ANSWERS ? result : result.then(() => promise))
    }

    it.each(Object.keys(PATHS))('arrives by %s as a mutable copy, with Buffers of their own', async (path) => {
      const views = path in BROADCASTS ? [] : [Uint8Array.of(3).buffer, new DataView(Uint8Array.of(0, 4).buffer, 1)]
      const bytes = [Buffer.from('hello'), new Uint8Array(100).fill(2), ...views]
      const sent = { user: { name: 'Ada' }, bytes }
      const data = await carried(path, await pair(), sent)
      const buffers = [Buffer.from('hello'), Buffer.alloc(100, 2), Buffer.of(3), Buffer.of(4)].slice(0, bytes.length)
      expect(data).toStrictEqual({ user: { name: 'Ada' }, bytes: buffers })
      expect(data.bytes.map(({ buffer }) => buffer.byteLength)).toEqual(buffers.map(({ length }) => length))
      delete data.user.name
      data.bytes.pop().fill(9)
      data.added = true
      expect([sent.user, bytes[1][0]]).toEqual([{ name: 'Ada' }, 2])
    })

    it.each(Object.keys({ ...REQUESTS, ...BROADCASTS, ...REPLIES }))('by %s must hold no typed array', async (path) => {
      const members = await pair()
      const texts = []
      for (const member of Object.values(members)) member.on('warning', ({ message }) => texts.push(message))
      const error = await carried(path, members, { vector: Float32Array.of(0.5) }).catch((thrown) => thrown)
      expect((error.remote ?? error).code).toMatch(
        path.includes("object's") ? /^(ROLLCALL|OBJECT)_/ : 'ROLLCALL_MESSAGE',
      )
      expect([error.message, ...texts].join()).toMatch(/vector is of class Float32Array; .*Array\.from/)
    })

    it('stays frozen in members, metadata and presence, which all readers share', async () => {
      const { a, b } = await pair({ metadata: { tags: ['x'] } })
      const changed = new Promise((resolve) => b.presence.once('change', resolve))
      a.presence.set('key', { tags: ['y'] })
      await world.settle(changed)
      const member = b.member('a')
      const shared = [member, member.metadata.tags, b.presence.of('a').get('key').tags]
      expect(shared.map((value) => typeof value === 'object' && Object.isFrozen(value))).toEqual([true, true, true])
    })
  })
}
