import { spawnSync } from 'node:child_process'
import { setImmediate as turn } from 'node:timers/promises'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { assertFreshBuild } from '../../fresh-build.ts'
import { ROOT } from '../../repository.ts'
import { startMembers } from '../../support/members.ts'

const WARNING = /awaits a promise of the member on m0.*sim\.settle\(promise\)/

describe('When the process is about to exit', () => {
  let warnings: string[]
  let others: unknown[]

  beforeEach(() => {
    warnings = []
    others = process.listeners('beforeExit')
    vi.spyOn(process, 'emitWarning').mockImplementation((message) => void warnings.push(String(message)))
  })
  afterEach(() => void vi.restoreAllMocks())

  const listeners = () => process.listeners('beforeExit').filter((listener) => !others.includes(listener))
  const start = () => startMembers({ members: ['m0', 'm1'], service: ({ cluster }) => ({ cluster }) })
  const awaitInBackground = (promise) => void (async () => await promise)().catch(() => {})

  async function warningsAtExit() {
    await turn()
    for (const listener of listeners()) listener(0)
    expect(listeners()).toEqual([])
    return warnings
  }

  it.each(
    Object.entries({
      leave: (cluster) => cluster.leave(),
      waitFor: (cluster) => cluster.waitFor(3),
      closed: (cluster) => cluster.closed,
      ask: (cluster) => cluster.ask('m1', 'hello'),
      call: (cluster) => cluster.method('echo').call('m1', 'hello'),
      askAll: (cluster) => Array.fromAsync(cluster.askAll('hello')),
      events: (cluster) => Array.fromAsync(cluster.events()),
      settled: (cluster) => Array.fromAsync(cluster.settled()),
      pool: (cluster) => cluster.pool({ endpoint: ({ name }) => name }).run((name) => cluster.ask(name, 'hello')),
      'Promise.all': (cluster) => Promise.all([cluster.waitFor(3), cluster.waitFor(4)]),
    }),
  )('an awaited %s gives one warning', async (_, call) => {
    const { members } = await start()
    awaitInBackground(call(members[0]))
    expect(await warningsAtExit()).toEqual([expect.stringMatching(WARNING)])
    awaitInBackground(members[0].waitFor(9))
    expect(await warningsAtExit()).toHaveLength(1)
  })

  it('so does the cluster of a service, also after a restart', async () => {
    const { sim } = await start()
    sim.restart('m0')
    await sim.run(1000)
    awaitInBackground(sim.service('m0').cluster.waitFor(3))
    expect(await warningsAtExit()).toEqual([expect.stringMatching(WARNING)])
  })

  it('so does a promise that is awaited after too short a run', async () => {
    const { sim, members } = await start()
    const waiting = members[0].waitFor(3)
    await sim.run(10)
    awaitInBackground(waiting)
    expect(await warningsAtExit()).toEqual([expect.stringMatching(WARNING)])
  })

  it.each(
    Object.entries({
      'is not awaited': (_, cluster) => void cluster.leave(),
      'needs no time': (_, cluster) => cluster.waitFor(2),
      'is settled': (sim, cluster) => sim.settle(cluster.leave()),
      'is followed by a run': (sim, cluster) => (awaitInBackground(cluster.waitFor(3)), sim.run(1)),
      'is awaited in a run': (sim, cluster) => (
        sim.at(sim.now + 1, () => awaitInBackground(cluster.waitFor(3))),
        sim.run(2)
      ),
      'outlives its simulation': (sim, cluster) => (awaitInBackground(cluster.waitFor(3)), sim[Symbol.asyncDispose]()),
    }),
  )('a promise gives none that %s', async (_, use) => {
    const { sim, members } = await start()
    await use(sim, members[0])
    expect(await warningsAtExit()).toEqual([])
  })
})

describe('A script', () => {
  function runScript(text) {
    assertFreshBuild()
    const script = `import { Simulation } from 'rollcall/sim'
      const sim = new Simulation({ seed: 1, members: 3 })
      await sim.run(5000)
      ${text}`
    return spawnSync(process.execPath, ['--input-type=module', '--eval', script], {
      cwd: ROOT,
      encoding: 'utf8',
      timeout: 60_000,
    })
  }

  it('that ends at the await is told the remedy', () => {
    expect(runScript("await sim.cluster('m0').leave()")).toMatchObject({
      status: 13,
      stderr: expect.stringMatching(WARNING),
    })
  })

  it('that something keeps alive is told too, and can go on', () => {
    const ended = runScript(`const alive = setInterval(() => {}, 1000)
      process.once('warning', () => sim.run(5000))
      await sim.cluster('m0').leave()
      clearInterval(alive)`)
    expect(ended).toMatchObject({ status: 0, stderr: expect.stringMatching(WARNING) })
  })

  it('is not kept alive by the wait', () => {
    const ended = runScript(
      "sim.cluster('m0').leave().then(); console.log(process.getActiveResourcesInfo().includes('Timeout'))",
    )
    expect(ended).toMatchObject({ status: 0, stdout: 'false\n' })
  })
})
