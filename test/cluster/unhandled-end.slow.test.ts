import { describe, expect, it } from 'vitest'
import { createEmitter } from '../../src/features/socket-io/index.ts'
import { Cluster } from '../../src/index.ts'
import { Town } from './virtual-clusters.ts'

/** A member that loses its name after it has started. */
async function lose(thread, prepare, waitsForJoin = false) {
  const town = new Town()
  const [holder] = await town.members(1)
  await town.run(1234)
  const [uncaught, warnings] = [[], []]
  const surroundings = Object.assign(town.process('other'), { uncaught: (error) => uncaught.push(error.code) })
  const cluster = new Cluster({ name: 'm0', cluster: 'test', thread, seeds: holder.self.address }, surroundings)
  cluster.on('warning', ({ code, message }) => code === 'ROLLCALL_STATE' && warnings.push(message))
  prepare(cluster)
  await town.settled(cluster.start(waitsForJoin ? {} : { joinTimeoutMs: 0 }).catch(() => {}))
  await town.run(5000)
  expect(cluster.state).toBe('closed')
  return { uncaught, warnings }
}

describe.each([false, true])('An error that closes a member, with thread: %s,', (thread) => {
  it.each([
    ['nothing', () => {}],
    ['a handler that is removed again', (cluster) => cluster.on('error', Object).off('error', Object)],
    ['a reader of events() that has stopped', (cluster) => void cluster.events().return()],
    ['a reader of settled() that has stopped', (cluster) => void cluster.settled().return()],
    ['a handler of close that only cleans up', (cluster) => cluster.on('close', () => {})],
    ['a Socket.IO emitter', createEmitter],
  ])('is uncaught beside %s', async (_, prepare) => {
    expect(await lose(thread, prepare)).toEqual({ uncaught: ['ROLLCALL_NAME_TAKEN'], warnings: [] })
  })

  it.each([
    ['a handler of error', (cluster) => cluster.on('error', () => {})],
    ['a handler of close that takes the reason', (cluster) => cluster.once('close', (_reason) => {})],
    ['a reader of closed', (cluster) => cluster.closed],
  ])('is left to %s', async (_, prepare) => {
    expect(await lose(thread, prepare)).toEqual({ uncaught: [], warnings: [] })
  })

  it.each(['events', 'settled'])('is a warning for a reader of %s(), which may look at closed later', async (call) => {
    const warning = expect.stringMatching(/^this member has closed with ROLLCALL_NAME_TAKEN/)
    expect(await lose(thread, (cluster) => cluster[call]().next())).toEqual({ uncaught: [], warnings: [warning] })
  })

  it('only rejects start() if it comes before that has resolved', async () => {
    expect(await lose(thread, () => {}, true)).toEqual({ uncaught: [], warnings: [] })
  })
})
