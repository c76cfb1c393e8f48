/** Calls that come while a member ends. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { describe, expect, it } from 'vitest'
import { Cluster } from '../../src/index.ts'
import { ordinaryOptions } from '../ordinary.ts'
import { Town } from './virtual-clusters.ts'

describe('close() during a start', () => {
  it.each([0, 1, 2, 3, 4, 5, 6, 8, 12])('frees the port before it resolves, %i microtasks in', async (ticks) => {
    const socket = createSocket('udp4').bind(0, '127.0.0.1')
    await once(socket, 'listening')
    const options = { host: '127.0.0.1', port: socket.address().port }
    await once(socket.close(), 'close')
    const first = new Cluster(options)
    first.start().catch(() => {})
    for (let tick = 0; tick < ticks; tick++) await Promise.resolve()
    await first.close()
    await using second = new Cluster(options)
    expect(await second.start()).toMatchObject({ joined: true })
  })
})

describe('An end from within', () => {
  it.each(['leave', 'close'])("leaves no listener on the process after %s() in a store's load()", async (end) => {
    const listeners = () => [process.listenerCount('exit'), process.listenerCount('SIGHUP')]
    const before = listeners()
    const cluster = new Cluster({ name: 'a', host: '127.0.0.1', port: 0, leaveOn: ['SIGHUP'] })
    cluster.lease('billing', { voters: ['a'], store: { load: () => void cluster[end](), save() {} } })
    await expect(cluster.start()).rejects.toMatchObject({ code: 'ROLLCALL_STATE' })
    await cluster.closed
    await expect.poll(listeners, { timeout: 10_000 }).toEqual(before)
  })

  it.each(['leave', 'close'])('refuses askAll() after %s() in its filter', async (end) => {
    const [cluster] = await new Town().members(2)
    const to = () => cluster[end]() !== undefined
    expect(() => cluster.askAll(1, { to })).toThrow(expect.objectContaining({ code: 'ROLLCALL_STATE' }))
  })

  it.each([false, true])('refuses what a warning sends during close(), with thread: %s', async (thread) => {
    const town = new Town()
    const [cluster] = await town.members(2, { ...ordinaryOptions('m'), thread })
    const outcomes = []
    cluster.on('warning', () => {
      outcomes.push(cluster.send('m1', 'log'))
      cluster
        .topic('log')
        .publish(1)
        .catch(({ code }) => outcomes.push(code))
    })
    cluster.send('m1', 'unacknowledged')
    await town.settled(cluster.close())
    expect(outcomes).toEqual([false, 'ROLLCALL_STATE'])
    expect(cluster.stats().messaging).toMatchObject({ sent: 1, lost: 1 })
  })
})
