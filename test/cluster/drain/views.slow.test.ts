/** What members see of one that drains. Programs that rely on `leave` meaning the end stay correct. */
import { describe, expect, it } from 'vitest'
import { oldestOf, ownersOf } from '../../../src/index.ts'
import { podName } from '../../ordinary.ts'
import { answersNode } from '../../sim/node/hosts.ts'
import { outcomeOf, range, repeated, SAMPLED_SETUPS, sleep, SMALL_SETUPS, startWorkers, storyOf } from './support.ts'

answersNode()

const ownerNames = (cluster) => new Set(range(300).map((key) => ownersOf(cluster.members(), key)[0].name))
const leaderOf = (cluster) => oldestOf(cluster.members()).name

describe.each(SAMPLED_SETUPS)('During a drain ($members members, thread: $thread)', (setup) => {
  it('keys move at once, also for an observer and a newcomer', async () => {
    const options = (name) => (name === 'observer' ? { observe: true, metadata: undefined } : {})
    const { sim, names, members, occupy } = await startWorkers({ ...setup, options })
    sim.add('observer')
    await sim.run(2000)
    await occupy(names[1], 6000)
    expect(ownerNames(members[0])).toContain(names[1])
    sim.leave(names[1])
    await sim.run(30)
    for (const member of members.slice(0, 3)) expect(ownerNames(member)).not.toContain(names[1])
    sim.add('newcomer')
    await sim.run(3000)
    const watchers = [names[0], 'observer', 'newcomer'].map((name) => sim.cluster(name))
    for (const watcher of watchers) {
      expect(watcher.member(names[1]).leaving).toBe(true)
      expect(ownerNames(watcher)).not.toContain(names[1])
    }
    const stories = watchers.map((watcher) => storyOf(watcher, names[1]))
    await sim.run(6000)
    expect(stories).toEqual(repeated(3, ['left']))
  })

  it('the oldest member steps down before its peers choose the next one', async () => {
    const { sim, members, caller, occupy } = await startWorkers(setup)
    const leader = leaderOf(caller)
    await occupy(
      leader,
      3000,
      members.find(({ self }) => self.name !== leader),
    )
    const leaders = () => members.filter((member) => member.state !== 'closed' && leaderOf(member) === member.self.name)
    sim.leave(leader)
    await sim.runUntil(() => leaders().some(({ self }) => self.name !== leader), { withinMs: 50 })
    for (const _ of range(20)) {
      expect(leaders().map(({ state }) => state)).toEqual(['running'])
      await sim.run(200)
    }
  })

  it('of all members, there is one leader and one owner of a key', async () => {
    const { sim, names, members } = await startWorkers(setup)
    const choices = () => members.map((member) => [leaderOf(member), ownersOf(member.members(), 'key')[0].name])
    const before = choices()
    for (const [index, member] of members.entries())
      void outcomeOf(member.method('sleep').call(names.at(index - 1), 2000))
    await sim.run(100)
    for (const name of names) sim.leave(name)
    for (const _ of range(3)) {
      await sim.run(600)
      expect(choices()).toEqual(before)
    }
    expect(members.map(({ state }) => state)).toEqual(repeated(names.length, 'leaving'))
  })

  it('the member lists itself, and its list follows its events', async () => {
    const { sim, names, worker, occupy } = await startWorkers(setup)
    const connected = new Set(names)
    worker.on('join', ({ name }) => connected.add(name)).on('leave', ({ name }) => connected.delete(name))
    await occupy(names[1], 4000)
    sim.leave(names[1])
    await sim.run(200)
    sim.add('newcomer')
    sim.leave(names[2])
    for (const _ of range(30)) {
      await sim.run(100)
      expect(new Set(worker.members().map(({ name }) => name))).toEqual(connected)
    }
    expect(['newcomer', names[1], names[2]].map((name) => connected.has(name))).toEqual([true, true, false])
  })
})

describe.each(SMALL_SETUPS)('The leave event (thread: $thread)', (setup) => {
  it('follows the last message of a job and of a timer, so nothing is requeued or registered again', async () => {
    function service({ cluster, name }) {
      if (name !== podName(1)) return
      cluster.on('message', ({ from }) => sleep(2200).then(() => cluster.send(from.name, 'finished')))
      setInterval(() => cluster.send(podName(0), 'heartbeat'), 500)
    }
    const { sim, names, caller, stop } = await startWorkers({ ...setup, service })
    const events = []
    caller.on('message', ({ data }) => events.push(data)).on('leave', (_, reason) => events.push(reason))
    caller.send(names[1], 'job')
    await sim.run(100)
    await stop()
    await sim.run(2000)
    expect(events).toEqual([...repeated(6, 'heartbeat'), 'finished', 'left'])
  })

  it('removes the presence entries, which last as long as the work', async () => {
    const { sim, names, caller, worker, occupy } = await startWorkers(setup)
    worker.presence.set('taken/a', true)
    await occupy(names[1], 3000)
    sim.leave(names[1])
    await sim.run(2800)
    expect(caller.presence.get('taken/a')).toHaveLength(1)
    await sim.runUntil(() => caller.member(names[1]) === undefined, { withinMs: 500 })
    expect(caller.presence.get('taken/a')).toEqual([])
  })

  it('finds its own cause in history(), also after an earlier crash', async () => {
    const { sim, names, caller, occupy, stop } = await startWorkers(setup)
    const causes = []
    caller.on('leave', ({ name }) => causes.push(caller.history().findLast((each) => each.name === name)?.cause))
    sim.crash(names[1])
    await sim.runUntil(() => sim.converged())
    sim.restart(names[1])
    await sim.runUntil(() => sim.converged())
    for (const name of names.slice(1)) {
      await occupy(name, 500)
      await stop(name)
    }
    expect(causes).toEqual(['port-closed', 'left', 'left'])
  })
})

describe.each(SMALL_SETUPS)('A fault during a drain (thread: $thread)', (setup) => {
  it.each([
    ['crash', 100],
    ['crash', 8000],
    ['vanish', 15_000],
  ])('gives one leave event: %s, and a restart after %i ms', async (fault, downMs) => {
    const { sim, names, caller, occupy } = await startWorkers(setup)
    const story = storyOf(caller, names[1])
    const { outcome } = await occupy(names[1], 6000)
    sim.leave(names[1])
    await sim.run(1000)
    sim[fault](names[1])
    sim.at(sim.now + downMs, () => sim.restart(names[1]))
    expect(await sim.settle(outcome, { withinMs: 14_000 })).toBe('ROLLCALL_NO_MEMBER')
    await sim.run(downMs + 3000)
    expect(story).toEqual(['leaving', downMs > 100 ? 'failed' : expect.stringMatching(/^(failed|replaced)$/), 'join'])
    expect(await sim.settle(caller.method('sleep').call(names[1], 1))).toBe('done')
  })

  it.each([
    ['a partition before it', -500, (sim, name) => sim.partition([name])],
    ['a partition', 300, (sim, name) => sim.partition([name])],
    ['a pause', 300, (sim, name) => sim.pause(name, 5000)],
    ['a crash', 300, (sim, name) => sim.crash(name)],
  ])('leaves departed() with the reason of the last event: %s', async (_title, afterMs, fault) => {
    const { sim, names, caller, occupy } = await startWorkers({ ...setup, members: 5 })
    const story = storyOf(caller, names[1])
    await occupy(names[1], 6000)
    const leaveAt = sim.now + 900
    sim.at(leaveAt, () => sim.leave(names[1]))
    sim.at(leaveAt + afterMs, () => fault(sim, names[1]))
    sim.at(leaveAt + 4600, () => sim.heal())
    await sim.run(20_000)
    expect(caller.departed()).toMatchObject([{ name: names[1], reason: story.at(-1) }])
  })
})
