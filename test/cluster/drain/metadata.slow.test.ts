/** `updateMetadata()`, with which a shutdown hook announces itself. */
import { describe, expect, it } from 'vitest'
import { ordinaryMetadata, podName } from '../../ordinary.ts'
import { startMembers } from '../../support/members.ts'

const PUBLISHED = ordinaryMetadata(podName(1))

/** `seen()` is the worker's metadata at its peer. */
async function startPair(workerOptions = {}) {
  const options = (name) => (name === podName(1) ? workerOptions : {})
  const { sim, names, members } = await startMembers({ options })
  const [peer, worker] = members
  return { sim, worker, seen: () => sim.run(1000).then(() => peer.member(names[1]).metadata) }
}

describe('updateMetadata()', () => {
  it.each([
    ['by default', {}],
    ['with a thread', { thread: true }],
    ['that readMetadata omits', { readMetadata: ({ draining, weight }) => ({ draining, weight }) }],
  ])('keeps the other fields %s', async (_title, options) => {
    const { sim, worker, seen } = await startPair(options)
    await sim.settle(Promise.all([worker.updateMetadata({ draining: true }), worker.updateMetadata({ weight: 0 })]))
    expect(worker.self.metadata).toMatchObject({ draining: true, weight: 0 })
    expect(await seen()).toEqual({ ...PUBLISHED, draining: true, weight: 0 })
  })

  it('gives metadata to a member that has none', async () => {
    const { worker, seen } = await startPair({ metadata: undefined })
    void worker.updateMetadata({ draining: true })
    expect(await seen()).toEqual({ draining: true })
  })

  it('does not bring back a field that setMetadata() has removed', async () => {
    const { worker, seen } = await startPair()
    void worker.setMetadata({ role: 'api' })
    expect(await seen()).toEqual({ role: 'api' })
    void worker.updateMetadata({ draining: true })
    expect(await seen()).toEqual({ role: 'api', draining: true })
  })

  it.each([
    ['nothing', [], 'ROLLCALL_METADATA_TYPE'],
    ['null', [null], 'ROLLCALL_METADATA_TYPE'],
    ['a string', ['draining'], 'ROLLCALL_METADATA_TYPE'],
    ['an array', [[true]], 'ROLLCALL_METADATA_TYPE'],
    ['a Map', [new Map([['draining', true]])], 'ROLLCALL_METADATA_TYPE'],
    ['a field that cannot be encoded', [{ draining: () => true }], 'ROLLCALL_METADATA_TYPE'],
    ['a field that is too large', [{ note: 'x'.repeat(100_000) }], 'ROLLCALL_METADATA_SIZE'],
    ['a name and a value', ['draining', true], 'ROLLCALL_OPTIONS'],
  ])('refuses %s, and changes nothing', async (_title, args, code) => {
    const { worker, seen } = await startPair()
    await expect(worker.updateMetadata(...args)).rejects.toMatchObject({ code })
    expect([worker.self.metadata, await seen()]).toEqual([PUBLISHED, PUBLISHED])
  })

  it('refuses to merge into metadata that is no object', async () => {
    const { worker, seen } = await startPair({ metadata: ['api'] })
    const refusal = { code: 'ROLLCALL_METADATA_TYPE', message: expect.stringContaining('use setMetadata()') }
    await expect(worker.updateMetadata({ draining: true })).rejects.toMatchObject(refusal)
    expect(await seen()).toEqual(['api'])
  })
})
