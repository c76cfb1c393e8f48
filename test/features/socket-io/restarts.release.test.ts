/** Three real Socket.IO servers, one of them of the last release, are restarted in turn while all emit. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { Fleet } from '../../compatibility/fleet.ts'
import { LAST_RELEASE, LIMIT, rootOf } from '../../compatibility/releases.ts'
import { ordinaryOptions, podName } from '../../ordinary.ts'
import { serve, socketIoPackages } from './mixed-servers.ts'

const ROUNDS = 3
const SERVERS = [
  { name: podName(0), version: 'current', thread: false },
  { name: podName(1), version: LAST_RELEASE, thread: false },
  { name: podName(2), version: 'current', thread: true },
] as const

const packages = socketIoPackages()

/** Runs in a member: emits `[run, index]` from the given moment on, and notes when. */
function emitFrom({ cluster, state, machineMs }, run, moment) {
  state.emitted = []
  // It would print that the cluster has not been started.
  process.removeAllListeners('warning')
  const emit = () => state.io.emit('event', [run, state.emitted.push(machineMs()) - 1])
  const begin = () => {
    emit()
    state.timer = setInterval(emit, 7)
  }
  if (moment === 'now') return begin()
  const start = cluster.start.bind(cluster)
  cluster.start = () => {
    const started = start()
    begin()
    return started
  }
}

/** The events since the client connected that it has not heard, and that no later gap of its server stands for. */
function unaccounted({ name, heard, gaps, connectedAtMs }, senders) {
  return senders.flatMap((sender) => {
    const indexes = heard.filter(([run]) => run === sender.run).map(([, index]) => index)
    const arrived = new Set(indexes)
    expect(indexes).toEqual([...arrived].toSorted((a, b) => a - b))
    const toldAtMs = Math.max(...gaps.filter(({ from }) => [sender.name, name].includes(from)).map(({ atMs }) => atMs))
    const isMissing = (atMs, index) => atMs > connectedAtMs && atMs > toldAtMs && !arrived.has(index)
    return sender.emitted.flatMap((atMs, index) => (isMissing(atMs, index) ? [`${sender.run}: ${index}`] : []))
  })
}

it('Each client hears every event, or its server is told of a gap', { timeout: 3 * LIMIT.timeout }, async () => {
  rootOf(LAST_RELEASE)
  const fleet = new Fleet()
  /** Every process so far. */
  const senders = []

  async function start({ name, version, thread }, round, port = 0) {
    const run = `${name} in round ${round}`
    const early = round % 2 === 0 ? 'during start' : 'now'
    const member = await fleet.start(name, version, { ...ordinaryOptions(name), thread, port }, async (child) => {
      await child.run(serve, packages)
      await child.run(emitFrom, run, early)
    })
    senders.push({ name, run, member, emitted: [] })
  }

  async function check() {
    for (const sender of senders.filter(({ member }) => fleet.members.includes(member)))
      sender.emitted = await sender.member.run(({ state }) => state.emitted)
    for (const member of fleet.members) {
      const read = ({ cluster, state: { heard, gaps, connectedAtMs, errors } }) => {
        return { name: cluster.self.name, heard, gaps, connectedAtMs, errors }
      }
      await expect.poll(async () => unaccounted(await member.run(read), senders), { timeout: 30_000 }).toEqual([])
      // Gaps must not stand in for the traffic.
      for (const { run } of senders.filter((sender) => fleet.members.includes(sender.member)))
        await expect.poll(async () => (await member.run(read)).heard.some(([from]) => from === run), LIMIT).toBe(true)
      expect((await member.run(read)).errors).toEqual([])
    }
  }

  for (const server of SERVERS) await start(server, 0)
  for (let round = 1; round <= ROUNDS; round++) {
    for (const server of SERVERS) {
      await sleep(317)
      await check()
      const sender = senders.findLast(({ name }) => name === server.name)
      sender.emitted = await sender.member.run(async ({ state }) => {
        clearInterval(state.timer)
        await state.io.close()
        return state.emitted
      })
      await fleet.stop(sender.member)
      await start(server, round, sender.member.port)
    }
  }
  await check()
})
