import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it, onTestFinished } from 'vitest'
import { ordinaryOptions, podNames } from '../ordinary.ts'
import { Fleet } from './fleet.ts'
import { cli, LAST_RELEASE, LIMIT, load, rootOf } from './releases.ts'

/** Runs in a member: drops the datagrams from each port for which `state.drops` holds. */
function filterSockets({ state }) {
  const { prototype } = process.getBuiltinModule('node:dgram').Socket
  const { emit } = prototype
  prototype.emit = function (event, ...args) {
    return !(event === 'message' && state.drops?.(args[1].port)) && emit.call(this, event, ...args)
  }
}

async function started() {
  const fleet = new Fleet({ profile: 'local' })
  const bridge = await fleet.start('bridge', 'current')
  const near = await fleet.start('near', 'current')
  const far = await fleet.start('far', LAST_RELEASE)
  await near.run(filterSockets)
  return { bridge, near, far, seed: `127.0.0.1:${bridge.port}` }
}

it(`The commands of both builds show a broken link to a member of ${LAST_RELEASE}`, LIMIT, async () => {
  const { near, far, seed } = await started()
  const json = async (version, ...words) => JSON.parse(await cli(version, 'rollcall', ...words, seed, '--json'))
  const marks = (count) =>
    near.run(async ({ cluster }, wanted) => {
      await cluster.waitFor((members) => members.filter(({ indirect }) => indirect).length === wanted)
    }, count)
  await near.run(({ state }, cut) => void (state.drops = (port) => port === cut), far.port)
  await marks(1)

  const quiet = { cause: null, incidents: [] }
  const brokenLinks = [{ from: 'near', to: 'far' }]
  for (const version of ['current', LAST_RELEASE]) {
    expect(await json(version, 'why', 'far')).toMatchObject({
      ...quiet,
      brokenLinks,
      partialPartition: { unreachableFrom: ['near'] },
    })
    expect(await json(version, 'why', 'near')).toMatchObject({ partialPartition: { cannotReach: ['far'] } })
    expect(await json(version, 'history')).toMatchObject({ entries: [], brokenLinks })
    expect(await json(version, 'members')).toMatchObject({ brokenLinks, removals: [], failed: [] })
    expect((await json(version, 'check')).at(-1).findings).toContainEqual(
      expect.objectContaining({ state: 'note', says: expect.stringContaining('near cannot reach far') }),
    )
  }

  await near.run(({ state }) => delete state.drops)
  await marks(0)
  expect(await json('current', 'why', 'far')).not.toHaveProperty('partialPartition')
})

it(`watch reports its own broken link and the repair, beside a member of ${LAST_RELEASE}`, LIMIT, async () => {
  const { bridge, near, far, seed } = await started()
  const program = join(rootOf('current'), load('current', './package.json').bin.rollcall)
  const watch = spawn(process.execPath, [program, 'watch', seed], { stdio: ['ignore', 'pipe', 'ignore'] })
  onTestFinished(() => void watch.kill())
  let text = ''
  watch.stdout.on('data', (chunk) => (text += chunk))
  const printed = async (pattern) => {
    while (!pattern.test(text)) await once(watch.stdout, 'data')
  }
  await printed(/near/)
  await near.run(({ state }, peers) => void (state.drops = (port) => !peers.includes(port)), [bridge.port, far.port])
  await printed(/update +near +\S+ +indirect\n/)
  await near.run(({ state }) => delete state.drops)
  await printed(/update +near +\S+ +no longer indirect\n/)
})

it(`probe() marks a member of ${LAST_RELEASE} behind a stateful rule, and no healthy one`, LIMIT, async () => {
  const fleet = new Fleet({ profile: 'local' })
  const [nearName, bridgeName, farName] = podNames(3)
  const bridge = await fleet.start(bridgeName, LAST_RELEASE, ordinaryOptions(bridgeName))
  const far = await fleet.start(farName, LAST_RELEASE, ordinaryOptions(farName))
  const near = await fleet.start(nearName, 'current', ordinaryOptions(nearName))
  await far.run(filterSockets)
  // Only the flows between the main ports are established.
  await far.run(({ state }, ports) => void (state.drops = (port) => !ports.includes(port)), [near.port, bridge.port])

  const answers = await near.run(
    async ({ cluster, state }, names) => {
      state.updates = []
      cluster.on('update', ({ name, indirect }) => state.updates.push([name, indirect === true]))
      const results = await Promise.all(names.map((name) => cluster.probe(name)))
      await cluster.waitFor((members) => members.some(({ indirect }) => indirect))
      return results
    },
    [bridgeName, farName],
  )
  expect(answers).toEqual([true, true])
  // Ten intervals, in which the bridge would be marked too, or an ack to the main port would clear the mark.
  await sleep(5000)
  expect(await near.run(({ state }) => state.updates)).toEqual([[farName, true]])

  await far.run(({ state }) => delete state.drops)
  await near.run(async ({ cluster }) => {
    await cluster.waitFor((members) => !members.some(({ indirect }) => indirect))
  })
  await fleet.expectNoFailures()
})
