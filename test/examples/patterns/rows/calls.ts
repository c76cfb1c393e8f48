import { createServer } from 'node:http'
import { ORDINARY_KEY, ordinaryMetadata } from '../../../ordinary.ts'
import { evaluate, shown } from '../code.ts'
import type { Pattern } from '../pattern.ts'
import { stop } from '../scenarios.ts'

const envOf = (host) => ({ NAME: host, ROLLCALL_SEEDS: 'm0,m1,m2', ROLLCALL_KEY: ORDINARY_KEY })

/**
 * Whether a call that began at `startMs` has no excuse: its caller was healthy, and so were all but one of the others.
 * `peers` are those that it could use, of which one must have been healthy and listed for a while.
 */
function isOwed(run, caller: string, peers: string[], startMs: number, upSinceMs: (host: string) => number): boolean {
  const faulty = run.faults.since(startMs - 10_000)
  const isUp = (host) => !faulty.includes(host) && run.faults.serving.includes(host) && upSinceMs(host) < startMs - 6000
  return faulty.length <= 1 && isUp(caller) && peers.some((peer) => peer !== caller && isUp(peer))
}

/** Returns since when a host's current process has had a complete list. */
function watchStarts(run): (host: string) => number {
  const sinceMs = new Map()
  const clusterOf = (host) => run.sim.memberOf(host)?.cluster
  run.poll(200, () => {
    if (!run.isCalm(1)) return
    for (const host of run.faults.serving) sinceMs.getOrInsert(clusterOf(host), run.now)
  })
  return (host) => sinceMs.get(clusterOf(host)) ?? Infinity
}

export const pool: Pattern = {
  goal: 'a call succeeds although one peer fails or stops',
  code: shown('src/docs/pool.md', 'export function getPrice'),
  options: (host) => ({ metadata: { ...ordinaryMetadata(host), httpPort: 8080 } }),
  setUp(run, code) {
    const upSinceMs = watchStarts(run)
    return async (host) => {
      const server = createServer((_, response) => response.end('5')).listen(8080)
      host.cluster.on('close', () => server.close().closeAllConnections())
      const getPrice = await evaluate(code, { cluster: host.cluster }, 'getPrice.bind(null, createPool(cluster))')
      const caller = run.hostOf(host)
      run.every(host, 3000, async () => {
        const startMs = run.now
        const price = await getPrice('tea').catch((error) => error)
        const isExcused = price instanceof Error && !isOwed(run, caller, run.sim.hosts, startMs, upSinceMs)
        run.check(price === '5' || isExcused, `a call of ${caller} gives: ${price}`)
      })
    }
  },
  mistakes: {
    'does not retry': {
      edit: ['retry: true, ', ''],
      steps: [{ atMs: 9000, do: 'vanish', host: 'm1' }],
      finds: /a call of m\d gives/,
    },
  },
}

const SERVICE = 'src/docs/service.md'
const ROLES = { m0: 'front', m1: 'price', m2: 'price', m3: 'stock', m4: 'stock' }

export const roles: Pattern = {
  goal: 'the front end answers although one worker fails or stops',
  code: shown(SERVICE, 'const poolOf'),
  members: 5,
  program(host, code, save) {
    const imports = {
      'member.ts': save(shown(SERVICE, 'export async function serve')),
      'shop.ts': save(shown(SERVICE, 'export async function describeItem')),
    }
    const entry = save(host === 'm0' ? code : shown(SERVICE, "item === 'tea'"), imports)
    return { entry, env: { ...envOf(host), ROLE: ROLES[host] ?? 'stock' } }
  },
  setUp(run) {
    const upSinceMs = watchStarts(run)
    const getTea = async () => (await fetch('http://localhost:8080/tea')).text()
    run.poll(1700, async () => {
      if (!run.sim.services.has('m0') || !run.faults.serving.includes('m0')) return
      const startMs = run.now
      const answer = await run.sim.call('m0', getTea).catch(({ message }) => message)
      const hasWorkers = [
        ['m1', 'm2'],
        ['m3', 'm4'],
      ].every((workers) => isOwed(run, 'm0', workers, startMs, upSinceMs))
      const isExcused = !answer.startsWith('tea costs') && !hasWorkers
      run.check(answer === 'tea costs 5, 12 in stock' || isExcused, `the front end answers: ${answer}`)
    })
  },
  mistakes: {
    'puts every role into each pool': { edit: ['role === name && ', ''], steps: [], finds: /the front end answers/ },
    'calls only one worker of a role': {
      edit: ['role === name && ', "role === name && host !== '10.0.0.3' && "],
      steps: [{ atMs: 9000, do: 'vanish', host: 'm1' }],
      finds: /the front end answers/,
    },
  },
}

export const counter: Pattern = {
  goal: 'one member counts a key, and at most one holds the lease',
  code: shown('src/docs/sharding.md', 'export async function count'),
  members: 3,
  program: (host, code, save) => ({ entry: save(code), env: envOf(host) }),
  setUp(run) {
    let round = 0
    run.poll(1300, async () => {
      const [startMs, key, hosts] = [run.now, `/item-${round++}`, [...run.sim.services.keys()]]
      const holders = [...run.sim.services.values()].filter(({ lease }) => lease.token !== undefined)
      run.check(holders.length <= 1, `${holders.length} members hold the lease`)
      const ask = (host) => run.sim.call(host, ({ count }) => count(key)).catch(({ message }) => message)
      const answers = await Promise.all(hosts.map(ask))
      // Excuse: lists can differ, and a call rejects if the owner crashes or leaves.
      if (!run.isCalm(1000 + run.now - startMs)) return
      const owner = answers[0]?.split(' ')[0]
      const isCounted = hosts.every((_, index) => answers.includes(`${owner} counted ${index + 1}`))
      run.check(isCounted, `the answers are: ${answers.join(', ')}`)
    })
  },
  mistakes: {
    'leaves itself out of the list': {
      edit: ['cluster.members()', 'cluster.peers()'],
      steps: [],
      finds: /the answers are/,
    },
  },
}

/** The longest request of the balancer, and the checks that it takes to notice a failed host. */
const BALANCER_MS = 20_000 + 8000

export const shutdown: Pattern = {
  goal: 'a graceful stop loses no request',
  code: shown('src/docs/deployment.md', '// 1. announce'),
  members: 3,
  program: (host, code, save) => ({ entry: save(code), env: envOf(host) }),
  property: {
    backends: {
      balancer: {
        entry: new URL('../../../../examples/guide/balancer.mjs', import.meta.url),
        env: { HOSTS: 'm0,m1,m2' },
      },
    },
  },
  setUp(run) {
    run.poll(1000, () => {
      if (!run.sim.services.has('balancer')) return
      const { failures, served } = run.sim.service('balancer')
      const [failure] = failures.splice(0)
      // Excuse: the page promises this for a deployment, and not for faults.
      if (served.size > 0 && run.faults.since(run.now - BALANCER_MS).length === 0) {
        run.check(failure === undefined, `a request is lost: ${failure}`)
      }
    })
  },
  mistakes: {
    'does not wait for the balancer': {
      edit: [/await sleep\(.*/, ''],
      steps: stop(7000, 'm1'),
      finds: /a request is lost/,
    },
  },
}
