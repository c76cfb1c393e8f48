/** The emitter with real Socket.IO servers of this build and of the last release. */
import { expect, it } from 'vitest'
import { errorsIn } from '../../compatibility/compiler.ts'
import { Fleet } from '../../compatibility/fleet.ts'
import { LAST_RELEASE, LIMIT, rootOf } from '../../compatibility/releases.ts'
import { ordinaryOptions } from '../../ordinary.ts'
import { serve, socketIoPackages } from './mixed-servers.ts'

const packages = socketIoPackages()

it('An emitter moves and disconnects clients, and emits to servers', LIMIT, async () => {
  rootOf(LAST_RELEASE)
  const fleet = new Fleet(ordinaryOptions('any'))
  const servers = [
    await fleet.start('old', LAST_RELEASE, {}, (member) => member.run(serve, packages)),
    await fleet.start('new', 'current', {}, (member) => member.run(serve, packages)),
  ]
  const job = await fleet.start('job', 'current')
  const onServers = (task) => Promise.all(servers.map((server) => server.run(task)))
  const eventually = (task) => expect.poll(() => onServers(task), { timeout: 30_000 })
  await onServers(async ({ state }) => {
    Object.assign(state, { calls: [], admin: await state.connect('/admin') })
    for (const name of ['/', '/admin']) state.io.of(name).on('job', (...args) => state.calls.push([name, ...args]))
  })

  await job.run(async ({ cluster, state }) => {
    const load = process.getBuiltinModule('node:module').createRequire(`${process.cwd()}/package.json`)
    const emitter = (state.emitter = load('rollcall/socket.io').createEmitter(cluster))
    await emitter.socketsJoin(['x', 'y'])
    await emitter.to('x').emit('event', 'all joined')
    await emitter.in('old').socketsLeave('x')
    await emitter.to('x').emit('event', 'old left')
    await emitter.except('old').socketsLeave(['x', 'y'])
    await emitter.to(['x', 'y']).emit('event', 'new left')
    await emitter.of('admin').socketsJoin('z')
    await emitter.to('z').emit('event', 'other namespace')
    await emitter.serverSideEmit('job', new Date(7), Buffer.of(1))
    await emitter.of('/admin').to('nobody').serverSideEmit('job')
    await emitter.emit('event', 'end')
  })
  await eventually(({ state }) => state.heard).toEqual([
    ['all joined', 'new left', 'end'],
    ['all joined', 'old left', 'end'],
  ])
  const calls = [['/', new Date(7), Buffer.of(1)], ['/admin']]
  expect(await onServers(({ state }) => state.calls)).toEqual([calls, calls])
  expect(await onServers(({ state }) => state.io.of('/').adapter.serverCount())).toEqual([2, 2])

  const connected = ({ state }) => [state.client.connected, state.admin.connected]
  await job.run(({ state }) => state.emitter.of('/admin').in('old').disconnectSockets())
  await eventually(connected).toEqual([
    [true, false],
    [true, true],
  ])
  await job.run(({ state }) => state.emitter.disconnectSockets(true))
  await eventually(connected).toEqual([
    [false, false],
    [false, false],
  ])
  expect(await onServers(({ state }) => [...state.gaps, ...state.errors])).toEqual([[], []])
})

it('Every selection has the further methods', LIMIT, async () => {
  const program = `
    import { Cluster } from 'rollcall'
    import { type ClusterSocketIoEmitter, createEmitter } from 'rollcall/socket.io'
    const emitter: ClusterSocketIoEmitter = createEmitter(new Cluster())
    await createEmitter(new Cluster(), { topic: 'chat' }).serverSideEmit('job', 1)
    await emitter.of('/admin').socketsJoin('a')
    await emitter.to('a').in('b').socketsLeave(['a', 'b'])
    await emitter.except('a').disconnectSockets(true)`
  expect(await errorsIn(program)).toBe('')
})
