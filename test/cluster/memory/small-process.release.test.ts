/** Real processes with little memory. A stub of `process.constrainedMemory()` stands for the container. */
import { describe, expect, it } from 'vitest'
import { podNames } from '../../ordinary.ts'
import { play } from './play.ts'

const SMALL = { heapMiB: 128, containerMiB: 256 }

async function besidePeers(count, workMs, scene, input) {
  const names = podNames(count)
  const { address } = await play('peers', { names, workMs })
  return play(scene, { ...input, names, seeds: [address] })
}

describe('A small process warns, drops and survives', () => {
  it.for([
    ['one slow peer', 1, { ...SMALL, count: 300_000, bytes: 100 }, 200],
    ['five slow peers', 5, { ...SMALL, count: 300_000, bytes: 100 }, 220],
    ['larger messages, and no flag for the heap', 1, { containerMiB: 256, count: 14_000, bytes: 8000 }, 180],
  ])('with %s', async ([, peers, input, mostMiB], { annotate }) => {
    const { overflows, peakMiB } = await besidePeers(peers, 3, 'flood', input)
    await annotate(`${peakMiB} MiB`)
    expect(overflows[0]).toMatch(/is 48 MiB, because its (heap|container) is limited/)
    expect(peakMiB).toBeLessThanOrEqual(mostMiB)
  })

  it('with every queue full at once', async ({ annotate }) => {
    const input = { ...SMALL, count: 300_000, bytes: 60, everything: true }
    const { refusals, peakMiB } = await besidePeers(5, 1, 'flood', input)
    await annotate(`${peakMiB} MiB`)
    // A call that is refused has not run.
    expect(refusals).toEqual(['false'])
    expect(peakMiB).toBeLessThan(SMALL.containerMiB)
  })

  it.for([
    ['publishes', 400, 0],
    ['sends', 0, 400],
  ])('with a thread, and 400 %s of 1 MB in one loop', async ([, publishes, sends], { annotate }) => {
    const input = { ...SMALL, thread: true, publishes, sends, bytes: 1_000_000, isBodyShared: true }
    const { overflows, peakMiB } = await besidePeers(1, 0, 'burst', input)
    await annotate(`${peakMiB} MiB`)
    expect(overflows).not.toEqual([])
    expect(peakMiB).toBeLessThanOrEqual(200)
  })

  it.for([
    ['messages that have no handler', 'send', 1500, 170],
    ['four slow handlers', 'publish', 10_000, 220],
  ])('with %s', async ([, how, count, mostMiB], { annotate }) => {
    const { address } = await play('receiver', SMALL)
    const { receiver } = await play('feeder', { how, count, seeds: [address] })
    await annotate(`${receiver.peakMiB} MiB`)
    expect(receiver.overflows).not.toEqual([])
    expect(receiver.peakMiB).toBeLessThanOrEqual(mostMiB)
  })
})

describe('A healthy peer gets', () => {
  it('60,000 small messages from one loop of a small process', async () => {
    const input = { ...SMALL, publishes: 0, sends: 60_000, bytes: 100 }
    expect(await besidePeers(1, 0, 'burst', input)).toMatchObject({ received: 60_000, overflows: [] })
  })

  it('100 MB from a small process that waits for room', async () => {
    expect(await besidePeers(1, 0, 'paced', { ...SMALL, count: 50 })).toMatchObject({ received: 100 })
  })

  it('all that a small process with a thread has accepted', async () => {
    const input = { ...SMALL, thread: true, publishes: 140, sends: 400, bytes: 100_000 }
    const { accepted, received } = await besidePeers(1, 0, 'burst', input)
    expect(accepted).toBeGreaterThanOrEqual(100)
    expect(received).toBe(140 + accepted)
  })

  it('300,000 small messages from one loop in a container of 1 GiB', async () => {
    const input = { heapMiB: 512, containerMiB: 1024, publishes: 300_000, sends: 0, bytes: 100 }
    expect(await besidePeers(1, 0, 'burst', input)).toMatchObject({ received: 300_000, overflows: [] })
  })
})
