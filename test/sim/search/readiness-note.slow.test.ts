import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { checkProperty, play } from '../../../sim/index.ts'
import { program as command } from '../cli/support.ts'
import { answersNode } from '../node/hosts.ts'

answersNode()

const reportDirectory = mkdtempSync(join(tmpdir(), 'rollcall-readiness-'))
afterAll(() => rmSync(reportDirectory, { recursive: true }))

const NOTE = /as ready once its service was up and its member had started\. .* rollout\.ready\./g
const notesIn = (text) => text.replaceAll(/\n +/g, ' ').match(NOTE)?.length ?? 0
const failure = (options) =>
  checkProperty({ reportDirectory, ...options }).then(
    () => expect.unreachable(),
    (error) => error,
  )

const restart = { atMs: 3217, do: 'restart', host: 'm1', graceMs: 30_000, waits: true }
const deployment = (...steps) => ({ seed: 1, members: 2, deployment: true, steps })
const next = { ...restart, atMs: 6000, host: 'm0' }
const never = { finally: { never: () => false } }

/** Every member has every key. A new process copies them once its list has settled. */
function copyingStore({ cluster }) {
  const keys = new Set()
  const store = {
    keys,
    isReady: false,
    async add(key) {
      if (!store.isReady) throw new Error('not ready')
      keys.add(key)
      await Promise.all(cluster.peers().map(({ name }) => cluster.ask(name, key)))
      return key
    },
  }
  async function copy() {
    for await (const _ of cluster.settled()) {
      for (const { name } of cluster.peers())
        for (const key of await cluster.ask(name, 'all').catch(() => [])) keys.add(key)
      store.isReady = true
    }
  }
  cluster.on('message', ({ data, reply }) => reply(data === 'all' ? [...keys] : keys.add(data).size))
  void copy()
  return store
}

describe('A deployment that outruns a copying store', () => {
  let count = 0
  const property = {
    faults: ['deploy'],
    seed: 101,
    runs: 3,
    shrinkRuns: 0,
    service: copyingStore,
    onSimulation: () => (count = 0),
    calls: ['add'],
    call: (store) => store.add(`key-${count++}`),
    finally: {
      'no acknowledged key is lost'(sim, calls) {
        const stored = new Set([...sim.services.values()].flatMap(({ keys }) => [...keys]))
        for (const { answer, error } of calls) assert.ok(error || stored.has(answer), `${answer} is lost`)
      },
    },
  }

  it('names rollout.ready below the scenario, also in a replay', async () => {
    const { code, message, counterexample } = await failure(property)
    const again = await failure({ ...property, replay: counterexample.scenario })
    expect(code).toBe('PROPERTY_FAILED')
    for (const text of [message, again.message])
      expect(text).toMatch(/^.*key-\d+ is lost\n.* were skipped.*\n\nThe scenario:\n(?: .*\n)+\n.*rollout\.ready\.\n/)
  })

  it('passes with rollout.ready', async () => {
    const rollout = { ready: (sim, host) => sim.service(host).isReady }
    expect(await checkProperty({ ...property, reportDirectory, rollout })).toMatchObject({ runs: 3 })
  })
})

describe('The meaning of ready', () => {
  const crash = () => {
    throw new Error('broken')
  }

  describe.each([
    ['an invariant', { invariants: { early: (sim) => sim.now < 6000 || sim.running.length === 2 } }],
    ['a final condition', never],
    [
      'an uncaught error',
      { service: ({ name }) => void process.once('SIGTERM', () => (name === 'm0' ? crash() : process.exit())) },
    ],
  ])('after %s', (_, options) => {
    it('is told unless ready is given, and leaves the first line alone', async () => {
      const messages = []
      for (const rollout of [undefined, { maxUnavailable: 1 }, { ready: () => true }])
        messages.push((await play(deployment(restart, next), { ...options, rollout })).outcome.message)
      expect(messages.map(notesIn)).toEqual([1, 1, 0])
      expect(new Set(messages.map((message) => message.split('\n')[0])).size).toBe(1)
    })
  })

  it('is not told for an unclean stop', async () => {
    const service = ({ name }) => void process.once('SIGTERM', () => process.exit(name === 'm0' ? 1 : 0))
    const { outcome } = await play(deployment(restart, next), { service, rollout: {} })
    expect([outcome.checker, notesIn(outcome.message)]).toEqual(['rollout-exit', 0])
  })

  it('is told for a program', async () => {
    const program = (NAME) => ({ entry: new URL('leaves-on-sigterm.mjs', import.meta.url), env: { NAME } })
    const { message } = await failure({ ...never, program, replay: { ...deployment(restart), calmMs: 130 } })
    expect(notesIn(message)).toBe(1)
  })

  it.each([
    ['a scale-out', 1, deployment({ atMs: 3217, do: 'add', host: 'm2' })],
    ['a deployment without steps', 0, deployment()],
    ['a stop that no start precedes', 0, deployment({ ...restart, do: 'leave' })],
    ['a plain restart', 0, { seed: 1, members: 2, steps: [{ atMs: 3217, do: 'restart', host: 'm1' }] }],
  ])('after %s is told %i times', async (_, notes, scenario) => {
    expect(notesIn((await play(scenario, never)).outcome.message)).toBe(notes)
  })

  it.each([
    ['keeps', 1, 'service() {}, finally: { first: (sim) => sim.stats().faults.restart === 0 }'],
    ['removes', 0, 'service() {}, finally: { never: () => false }'],
  ])('follows the counterexample if shrinking %s the deployment', async (name, notes, options) => {
    const [file, out] = [join(reportDirectory, `${name}.mjs`), mkdtempSync(join(reportDirectory, 'swarm-'))]
    writeFileSync(file, `export default { ${options}, members: 2, faults: ['deploy'] }`)
    const { message } = await failure((await import(file)).default)
    const swarm = await command(`swarm --service ${file} --seeds 1..1 --workers 1 --out ${out}`)
    const saved = readdirSync(out).find((one) => /(?<!drawn)\.json$/.test(one))
    const run = await command(`run --scenario ${join(out, saved)} --service ${file}`)
    for (const { output, errors } of [swarm, run]) expect(output, errors).toContain('FAILED')
    expect([message, swarm.output, run.output].map(notesIn)).toEqual([notes, notes, notes])
  })
})
