import { describe, expect, it, onTestFinished } from 'vitest'
import { ORDINARY_KEY, ordinaryOptions, podName, podNames } from '../ordinary.ts'
import { MemberProcess } from '../processes/member-process.ts'
import { Fleet } from './fleet.ts'
import { LAST_RELEASE, LIMIT, rootOf } from './releases.ts'

const STARTS = 50

/** Starts a further member in that process, and returns its address. It gets its seeds from {@link join}. */
async function bind({ rollcall, state }, options) {
  const seeds = Promise.withResolvers()
  const bound = Promise.withResolvers()
  const lookUp = () => {
    bound.resolve()
    return seeds.promise
  }
  const cluster = new rollcall.Cluster({ ...options, host: '127.0.0.1', port: 0, seeds: lookUp })
  const listed = cluster.start({ required: true }).then(() => cluster.members().map(({ name }) => name))
  state.newcomer = { cluster, seeds, listed }
  await bound.promise
  return cluster.self.address
}

/** Returns the list of the moment at which `start()` resolves. */
function join({ state: { newcomer } }, seeds) {
  newcomer.seeds.resolve(seeds)
  return newcomer.listed
}

describe('Two newcomers whose seeds name every pod', LIMIT, () => {
  it.each([
    ['this build', ['current', 'current', 'current', 'current']],
    [`which one is of ${LAST_RELEASE}`, [LAST_RELEASE, 'current', 'current', 'current']],
    [LAST_RELEASE, [LAST_RELEASE, LAST_RELEASE, LAST_RELEASE, LAST_RELEASE]],
  ])('list four running members of %s when start() resolves', async (_title, versions) => {
    const fleet = new Fleet({ keys: [ORDINARY_KEY] })
    const running = podNames(versions.length)
    for (const [index, name] of running.entries()) await fleet.start(name, versions[index], ordinaryOptions(name))
    const hosts = ['first', 'second'].map((name) => new MemberProcess(name, rootOf('current'), {}))
    for (const host of hosts) onTestFinished(() => host.kill())

    for (let round = 1; round <= STARTS; round++) {
      const names = hosts.map((_, index) => podName(100 * round + index))
      const addresses = await Promise.all(
        hosts.map((host, index) => host.run(bind, { name: names[index], ...ordinaryOptions(names[index]) })),
      )
      // The newcomers are greeted first, and so tend to reply first.
      const seeds = [...addresses, ...fleet.members.map(({ address }) => address)]
      const lists = await Promise.all(hosts.map((host) => host.run(join, seeds)))
      expect(lists, `round ${round}`).toEqual(hosts.map(() => expect.arrayContaining(running)))
      await Promise.all(hosts.map((host) => host.run(({ state }) => state.newcomer.cluster.leave())))
    }
  })
})
