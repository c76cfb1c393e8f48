/** A running handler keeps a leaving member open, so the call that it awaits must settle without the member's end. */
import { describe, expect, it } from 'vitest'
import { startMembers, warningsOf } from '../../support/members.ts'
import { outcomeOf, range, SAMPLED_SETUPS } from './support.ts'

const CALLS = {
  'setMetadata()': (cluster, n) => cluster.setMetadata({ n }),
  'updateMetadata()': (cluster, n) => cluster.updateMetadata({ n }),
  'probe()': (cluster) => cluster.probe(cluster.members().at(-1).name),
  'forget()': (cluster) => cluster.forget('nobody'),
  'broadcast()': (cluster, n) => cluster.broadcast(n),
  'ask()': (cluster, n) => cluster.ask(cluster.members().at(-1).name, n),
  'publish()': (cluster, n) => cluster.topic('changes').publish(n),
  'synced()': (cluster) => cluster.presence.synced(),
}

/** Four members leave `gapMs` apart, and each awaits the call whenever a peer begins or ends its leave. */
async function leaveTogether({ members: size, thread }, gapMs, call) {
  const { sim, members } = await startMembers({ members: size + 3, seed: gapMs + 1, options: () => ({ thread }) })
  const [warnings, tookMs] = [[], []]
  let calls = 0
  for (const cluster of members) {
    cluster.on('message', ({ reply }) => reply?.('state'))
    cluster.on('warning', ({ code, message }) => code === 'ROLLCALL_TIMEOUT' && warnings.push(message))
    cluster.topic('changes').subscribe(() => {})
    cluster.presence.set('room', 1)
  }
  await sim.run(1000)
  for (const [index, cluster] of members.slice(0, 4).entries()) {
    const handle = () => outcomeOf(call(cluster, calls++))
    cluster.on('leave', handle).on('update', (peer, previous) => peer.leaving !== previous.leaving && handle())
    const atMs = sim.now + 1 + index * gapMs
    sim.at(atMs, () => void cluster.leave().then(() => tookMs.push(sim.now - atMs)))
  }
  await sim.runUntil(() => tookMs.length === 4)
  return { warnings, longestMs: Math.max(...tookMs), calls }
}

describe.each(SAMPLED_SETUPS)('Members that leave together, thread: $thread, beside $members', (setup) => {
  it.each(Object.entries(CALLS))('are not held by a handler that awaits %s', async (_title, call) => {
    for (const gapMs of range(setup.members > 3 ? 2 : 8)) {
      const { warnings, longestMs, calls } = await leaveTogether(setup, gapMs, call)
      expect(calls).toBeGreaterThan(0)
      expect(warnings, `${gapMs} ms apart`).toEqual([])
      expect(longestMs, `${gapMs} ms apart`).toBeLessThan(3000)
    }
  })
})

it.each([false, true])(
  'The last member is not held by metadata that it had not gossiped, thread: %s',
  async (thread) => {
    const { sim, members } = await startMembers({ options: () => ({ thread }) })
    const [peer, last] = members
    const warnings = warningsOf(last)
    const hasBegun = Promise.withResolvers<void>()
    last.on('leave', () => {
      hasBegun.resolve()
      return last.setMetadata({ alone: true })
    })
    last.on('update', (member) => member.leaving && last.setMetadata({ leads: true }))
    peer.on('message', () => {})
    void peer.leave()
    const began = sim.now
    await sim.settle(hasBegun.promise.then(() => last.leave()))
    expect(warnings).toEqual([])
    expect(sim.now - began).toBeLessThan(1000)
  },
)

it.each([false, true])(
  'A loop that awaits each update of its metadata lets the leave end, thread: %s',
  async (thread) => {
    const { sim, members } = await startMembers({ members: 3, options: () => ({ thread }) })
    const [cluster] = members
    let updates = 0
    async function publish() {
      while (cluster.state !== 'closed' && updates < 1000) await cluster.updateMetadata({ n: updates++ })
    }
    const loop = publish()
    await sim.run(1000)
    await sim.settle(Promise.all([cluster.leave(), loop]))
    expect(updates).toBeLessThan(1000)
  },
)

it.each([false, true])('Several updates in a row resolve before the leave ends, thread: %s', async (thread) => {
  const { sim, members } = await startMembers({ options: () => ({ thread }) })
  const [cluster] = members
  const left = cluster.leave()
  async function update() {
    for (const n of range(50)) await cluster.updateMetadata({ n })
    return cluster.state
  }
  const [state] = await sim.settle(Promise.all([update(), left]))
  expect(state).toBe('leaving')
})
