import { setTimeout as sleep } from 'node:timers/promises'
import { evaluate, shown } from '../code.ts'
import { nameOf, type Pattern } from '../pattern.ts'
import { sameItems } from '../run.ts'
import { add, inOrder, isolate, restart } from '../scenarios.ts'

export const slowSubscriber: Pattern = {
  goal: 'at most eight orders are saved at once, each once and in order, and none is skipped without a gap',
  code: shown('src/docs/topics.md', 'concurrency: 8'),
  setUp: (run, code) => async (host) => {
    const { cluster, signal } = host
    /** By publisher: the last number, and whether a gap has come since. */
    const [last, gaps] = [new Map(), new Set()]
    let [open, published] = [0, 0]
    async function save({ name, instance, number }) {
      run.check(++open <= 8, `${open} orders are saved at once`)
      run.check(!(number <= last.get(instance)), `order ${number} of ${name} comes late or twice`)
      run.check(!(number > last.get(instance) + 1) || gaps.has(name), `order ${number - 1} of ${name} is skipped`)
      last.set(instance, number)
      gaps.delete(name)
      await sleep(100)
      open--
    }
    const orders = cluster.topic('orders')
    // A gap from the subscriber itself concerns every publisher.
    orders.on('gap', ({ from }) => (from.name === host.name ? last.clear() : gaps.add(from.name)))
    await evaluate(code, { cluster, save, signal })
    run.every(host, 10_000, () => {
      const { name, instance } = cluster.self
      return Promise.allSettled(
        Array.from({ length: 12 }, () => orders.publish({ name, instance, number: published++ })),
      )
    })
  },
  mistakes: {
    'has no concurrency': { edit: [/concurrency: 8.*/, ''], steps: [], finds: /9 orders are saved at once/ },
  },
}

const isCache = ({ name }) => name.startsWith('cache-')

export const askAll: Pattern = {
  goal: 'each cache replies once, and no other member does',
  code: shown('src/docs/messaging.md', 'cluster.askAll('),
  options: (host) => ({ name: host === 'm0' ? nameOf(host) : `cache-${nameOf(host)}` }),
  setUp: (run, code) => (host) => {
    const { cluster } = host
    cluster.on('message', ({ reply }) => reply(host.name))
    run.every(host, 2000, async () => {
      const [startMs, replies] = [run.now, []]
      const log = (name, _, data) => {
        run.check(name === data && isCache({ name }) && !replies.includes(name), `${name} has replied ${data}`)
        replies.push(name)
      }
      const error = await evaluate(code, { cluster, console: { log } }).catch((thrown) => thrown)
      // Excuse: a peer leaves, or does not reply in time.
      if (!run.isCalm(1000 + run.now - startMs)) return
      const caches = cluster.peers().filter(isCache)
      run.check(
        !error &&
          sameItems(
            replies,
            caches.map(({ name }) => name),
          ),
        `only [${replies.join()}] have replied`,
      )
    })
  },
  mistakes: { 'has no filter': { edit: [/, \{ to: .* \}\)\)/, '))'], steps: [], finds: /checkout\S+ has replied/ } },
}

const LONGEST_REMOVAL_MS = 25_000

export const presence: Pattern = {
  goal: 'a member that serves has the entries of its peers',
  code: shown('src/docs/presence.md', 'presence.synced('),
  setUp: (run, code) => async (host) => {
    const { cluster } = host
    const checkEntries = (entries, when) => {
      const [owners, members] = [entries.map(({ member }) => member), cluster.members()]
      run.check(
        sameItems(...[owners, members].map((some) => some.map(({ name }) => name))),
        `${host.name} lacks an entry ${when}`,
      )
    }
    cluster.presence.set('online/ada', 0)
    run.every(host, 2000, () => {
      cluster.presence.set('online/ada', run.now)
      if (!run.isCalm(5000)) return
      const entries = cluster.presence.get('online/ada')
      checkEntries(entries, 'without a fault')
      run.check(
        entries.every(({ value }) => run.now - value < 5000),
        `${host.name} has a stale entry`,
      )
    })
    await cluster.start()
    const startMs = run.now
    const scope = { cluster, console: { log() {} }, checkEntries }
    const check = "checkEntries(cluster.presence.get('online/ada'), 'after its start')"
    evaluate(code, scope, check).catch(({ message }) => {
      // Excuse: a fault lasts longer than the removal of a silent peer.
      const isExcused = cluster.state !== 'running' || run.faults.since(startMs + LONGEST_REMOVAL_MS).length > 0
      run.check(isExcused, `${host.name} cannot serve: ${message}`)
    })
  },
  mistakes: {
    'reads at once': {
      edit: [/await .*synced.*/, ''],
      steps: restart(3000, 'm1'),
      finds: /lacks an entry after its start/,
    },
    'waits for only five seconds': {
      edit: ['30_000', '5000'],
      steps: inOrder(
        [{ atMs: 0, do: 'network', options: { latencyMs: 40 } }],
        add(3000, 'm3'),
        isolate(3200, 'm3', 15_000),
      ),
      finds: /cannot serve/,
    },
  },
}
