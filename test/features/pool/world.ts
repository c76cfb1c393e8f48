/** A simulated caller with a pool, and peers whose service is a function of the test. */
import { Simulation } from '../../../sim/index.ts'
import { ownersOf } from '../../../src/index.ts'
import { IS_FULL } from '../../full.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'
import { FIRST_SEED } from '../../seeds.ts'

export const [CALLER, ...PEERS] = podNames(51)

export const never = () => new Promise(() => {})
export const coded = (code: string) => Object.assign(new Error(code), { code })
export const fail = () => Promise.reject(coded('status 500'))

/** The endpoint of a peer is its name, unless `options` say otherwise. */
export async function poolWorld(peers: number, options = {}, members = (_host) => ({}), seed = 1) {
  const sim = new Simulation({
    seed,
    members: [CALLER, ...PEERS.slice(0, peers)],
    warm: true,
    checks: false,
    options: (host) => ({ ...ordinaryOptions(host), ...members(host) }),
  })
  await sim.run(1313)
  const cluster = sim.cluster(CALLER)
  const warnings = []
  cluster.on('warning', (warning) => warnings.push(warning))
  const pool = cluster.pool({ endpoint: ({ name }) => name, ...options })
  const sleep = (ms, value?) => new Promise((resolve) => sim.at(sim.now + ms, () => resolve(value)))

  /** Resolves with the result or the error. */
  const run = (call, runOptions?) => sim.settle(pool.run(call, runOptions).catch((error) => error))

  /** Makes calls at a steady rate, and resolves once they have all ended. */
  async function load({ perSecond, forMs }, call, runOptions = (_index) => ({})) {
    const calls: Promise<unknown>[] = []
    for (let index = 0; index < (perSecond * forMs) / 1000; index++) {
      const made = sleep((1000 * index) / perSecond).then(() =>
        pool.run((peer, context) => call(peer, context, index), runOptions(index)),
      )
      calls.push(made.catch((error) => error))
    }
    const results = await sim.settle(Promise.all(calls), { withinMs: forMs + 120_000 })
    const failed = results.filter((result) => result instanceof Error).length
    const shareOf = (peer) => results.filter((result) => result === peer).length / results.length
    return { results, failed, shareOf }
  }

  const stats = () => {
    const { calls, failures, retries, setAside } = cluster.stats().poolsByName[options?.name ?? '']
    return { calls, failures, retries, setAside }
  }
  return { sim, cluster, pool, warnings, sleep, run, load, stats }
}

const SEED = IS_FULL ? FIRST_SEED : 1

/** The cheapest profile to simulate, for tests in which the member list does not matter. */
const rareGossip = (_host) => ({ profile: 'wan' })

/** A {@link poolWorld} that records each call, for faults that are judged by shares. A full run has another seed. */
export async function trafficWorld(peers: number, options = {}, members = rareGossip) {
  const world = await poolWorld(peers, options, members, SEED)
  const { sim, cluster, load, sleep } = world
  let state = (SEED * 2_654_435_761) % 2_147_483_647
  const random = () => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647

  /** A reply after `ms`, which is an error with this probability. */
  const reply = (ms, failureShare = 0) => (random() < failureShare ? sleep(ms).then(fail) : sleep(ms))

  function abortAfter(ms, reason?) {
    const controller = new AbortController()
    sim.at(sim.now + ms, () => controller.abort(reason))
    return controller.signal
  }

  /** `serve` gets the client, and `{ atMs, index, key, signal }`. `atMs` is 0 at the first call. */
  async function play(rate, serve, optionsOf = (_index) => ({})) {
    const startedAt = sim.now
    const calls = []
    const { results } = await load(
      rate,
      (client, { member, signal }, index) => {
        calls[index].peer ??= member.name
        return serve(client, { ...calls[index], signal })
      },
      (index) => {
        const runOptions = optionsOf(index)
        calls[index] = { index, atMs: sim.now - startedAt, key: runOptions.key }
        return runOptions
      },
    )
    for (const call of calls) call.isLost = results[call.index] instanceof Error
    return summaryOf(calls)
  }

  const ownerOf = (key) => ownersOf(cluster.peers(), key)[0].name

  /** All figures are shares of the calls. */
  function summaryOf(calls) {
    const shareWith = (test) => calls.filter(test).length / calls.length
    return {
      calls,
      lost: shareWith(({ isLost }) => isLost),
      moved: () => shareWith(({ key, peer }) => peer !== ownerOf(key)),
      shares: () => PEERS.slice(0, peers).map((name) => shareWith(({ peer }) => peer === name)),
      where: (test) => summaryOf(calls.filter(test)),
      between: (fromMs, toMs = Infinity) => summaryOf(calls.filter(({ atMs }) => atMs >= fromMs && atMs < toMs)),
    }
  }

  /** A key that this peer owns. */
  const keyOf = (peer) => Array.from({ length: 1000 }, (_, key) => key).find((key) => ownerOf(key) === peer)

  return { ...world, random, reply, abortAfter, play, ownerOf, keyOf }
}

export const byIndex = (index: number) => ({ key: index })
export const withRetry = () => ({ retry: true })
