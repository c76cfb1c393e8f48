/** Topics, presence, leases and saved peers between real processes of earlier releases and this build. */
import { randomUUID } from 'node:crypto'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { KEYS } from '../layers/topics/support.ts'
import { Fleet, hasThread, type MemberProcess } from './fleet.ts'
import { LIMIT, since, temporaryFolder, upgradesSince } from './releases.ts'

const folder = temporaryFolder()
const VOTERS = ['a', 'b', 'c']

/** Runs in a member: votes on a lease, with a store in a file. */
function vote({ cluster, state }, voters, file) {
  const fs = process.getBuiltinModule('node:fs')
  const store = {
    load: () => (fs.existsSync(file) ? JSON.parse(fs.readFileSync(file, 'utf8')) : undefined),
    save(token) {
      fs.writeFileSync(`${file}.new`, JSON.stringify(token))
      fs.renameSync(`${file}.new`, file)
    },
  }
  state.compete = () => (state.lease = cluster.lease('job', { voters, leaseMs: 1000, store }))
  state.compete()
}

/** Runs in a member: resolves with the token once it holds the lease. */
async function acquire({ state }) {
  const lease = state.compete()
  return lease.token ?? (await new Promise((resolve) => lease.once('gain', resolve))).token
}

/** Runs in a member: logs the rounds that each instance publishes. */
function subscribe({ cluster, state }) {
  state.rounds = {}
  cluster.topic('rounds').subscribe(({ round }, { instance }) => {
    ;(state.rounds[instance] ??= []).push(round)
    state.wake?.()
  })
  cluster.presence.on('change', () => state.wake?.())
}

/** Runs in a member: publishes a round, and resolves with the presence of `names` once their round has arrived. */
async function publish({ cluster, state }, names, round) {
  // Several datagrams each.
  const padding = 'x'.repeat(5000)
  for (const key of cluster.presence.of(cluster.self.name).keys()) cluster.presence.delete(key)
  cluster.presence.set(`round/${round}`, padding)
  await cluster.topic('rounds').publish({ round, padding })
  const hasArrived = (name) =>
    cluster.presence.of(name).get(`round/${round}`) === padding &&
    (name === cluster.self.name || state.rounds[cluster.member(name).instance]?.includes(round))
  while (!names.every(hasArrived)) await new Promise((resolve) => (state.wake = resolve))
  return names.map((name) => [...cluster.presence.of(name).keys()])
}

function expectRising(values: readonly number[]) {
  expect(values).toEqual([...new Set(values)].toSorted((one, other) => one - other))
}

describe.each(upgradesSince('0.3'))('Through an upgrade from %s and a rollback,', LIMIT, (release) => {
  it.each(KEYS)('topics, presence and a lease work, %s', async (_title, options) => {
    const fleet = new Fleet(options)
    const prefix = join(folder, randomUUID())
    const start = (name, version, port = 0) =>
      fleet.start(name, version, { port, thread: hasThread(release, name) }, async (member) => {
        await member.run(subscribe)
        await member.run(vote, VOTERS, `${prefix}-${name}`)
      })

    let round = 0
    async function exchange(members: readonly MemberProcess[]) {
      const names = members.map(({ name }) => name)
      round++
      await Promise.all(
        members.map(async (member) => {
          expect(await member.run(publish, names, round)).toEqual(names.map(() => [`round/${round}`]))
        }),
      )
    }

    const tokens: number[] = []
    async function passLeaseAround() {
      for (const member of fleet.members) {
        await fleet.runAll(({ state }) => Object(state['lease']).release())
        tokens.push(await member.run(acquire))
      }
    }

    async function check() {
      await passLeaseAround()
      for (const rounds of await fleet.runAll(({ state }) => state['rounds'])) {
        for (const received of Object.values<number[]>(Object(rounds))) expectRising(received)
      }
    }

    for (const name of VOTERS) await start(name, release)
    await exchange(fleet.members)
    await passLeaseAround()
    await fleet.upgradeAndRollBack(release, { start, exchange, check })
    expectRising(tokens)
  })

  it('saved peers let a member rejoin without seeds', async () => {
    const fleet = new Fleet({ cluster: 'shop' })
    const seedsFile = join(folder, `peers-${release}.json`)
    let peer = await fleet.start('peer', release)
    let member = await fleet.start('member', release, { seedsFile })
    for (const version of ['current', release] as const) {
      // Replace the peer, so that only an address saved by the running version leads back to the cluster.
      const successor = await fleet.start(`peer-of-${version}`, version)
      await fleet.stop(peer)
      peer = successor
      const saved = () => existsSync(seedsFile) && readFileSync(seedsFile, 'utf8')
      await expect.poll(saved, { timeout: 60_000 }).toContain(`"${peer.address}"`)
      await fleet.stop(member)
      member = await fleet.start('member', version, { seedsFile, seeds: [] })
      expect(await member.run(({ cluster }) => cluster.peers().map(({ name }) => name))).toEqual([peer.name])
    }
  })
})

it.each(since('0.3'))('A lease token keeps rising in a store that %s and this build share', LIMIT, async (release) => {
  const fleet = new Fleet()
  const file = join(folder, `token-${release}.json`)
  // Far ahead of the wall clock, from which a voter would continue if it ignored the store.
  const tokens = [2 ** 50]
  writeFileSync(file, JSON.stringify(tokens[0]))
  for (const version of [release, 'current', release] as const) {
    const member = await fleet.start('a', version)
    await member.run(vote, ['a'], file)
    tokens.push(await member.run(acquire))
    await fleet.stop(member, 'kill')
  }
  expectRising(tokens)
})
