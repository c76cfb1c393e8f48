/** Topics, presence and a lease between the members of a fleet. */
import { expect } from 'vitest'
import type { Fleet, MemberProcess } from './fleet.ts'

/** Runs in a member: votes on a lease, with a store in a file. */
export function vote({ cluster, state }, voters, file) {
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
export async function acquire({ state }) {
  const lease = state.compete()
  return lease.token ?? (await new Promise((resolve) => lease.once('gain', resolve))).token
}

/** Runs in a member: logs the rounds that each instance publishes. */
export function subscribe({ cluster, state }) {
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

export function expectRising(values: readonly number[]) {
  expect(values).toEqual([...new Set(values)].toSorted((one, other) => one - other))
}

/** Every member publishes a round, and replaces its presence. Resolves when both have reached all the others. */
export async function publishRound(members: readonly MemberProcess[], round: number) {
  const names = members.map(({ name }) => name)
  await Promise.all(
    members.map(async (member) => {
      expect(await member.run(publish, names, round)).toEqual(names.map(() => [`round/${round}`]))
    }),
  )
}

export async function expectRoundsInOrder(fleet: Fleet) {
  for (const rounds of await fleet.runAll(({ state }) => state['rounds'])) {
    for (const received of Object.values<number[]>(Object(rounds))) expectRising(received)
  }
}

/** Each member holds the lease in turn. Resolves with their tokens. */
export async function passLeaseAround(fleet: Fleet): Promise<number[]> {
  const tokens: number[] = []
  for (const member of fleet.members) {
    await fleet.runAll(({ state }) => Object(state['lease']).release())
    tokens.push(await member.run(acquire))
  }
  return tokens
}
