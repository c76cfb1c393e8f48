import { read } from '../../../repository.ts'
import { evaluate, lines, shown } from '../code.ts'
import type { Pattern } from '../pattern.ts'
import { isolate, stop } from '../scenarios.ts'

const COUNTED_MS = 300_000

export const versions: Pattern = {
  goal: 'no member gets a format that it cannot read, and the new one is used in the end',
  code: lines(read('examples/versions.ts'), 'const failed', /const formatOf/),
  options: () => ({ metadata: 2 }),
  setUp(run, code) {
    /** The first process of m1 has the old version. */
    let old
    return async (host) => {
      const { cluster } = host
      if (old === undefined && run.hostOf(host) === 'm1') {
        old = cluster
        void cluster.setMetadata(1)
      }
      let lostOldAtMs = -Infinity
      const isOld = ({ instance }) => instance === old?.self.instance
      cluster.on('leave', (member, reason) => {
        if (isOld(member) && reason === 'failed') lostOldAtMs = run.now
      })
      const formatOf = await evaluate(code, { queue: cluster }, 'formatOf')
      cluster.on('message', ({ data: { format, knowsOld } }) => {
        // Excuse: the sender has never listed the old member, or not for five minutes.
        if (cluster === old) run.check(format === 1 || !knowsOld, `the old member gets format ${format}`)
      })
      run.every(host, 3000, () => {
        const [format, listsOld] = [formatOf(), cluster.members().some(isOld)]
        const isHeld = listsOld || run.now - lostOldAtMs < COUNTED_MS + 1000
        if (run.isCalm(1000)) run.check(format === 2 || isHeld, `${host.name} still writes the old format`)
        const knowsOld = listsOld || run.now - lostOldAtMs < COUNTED_MS - 1000
        return cluster.broadcast({ format, knowsOld }).catch(() => {})
      })
    }
  },
  mistakes: {
    'counts only the listed members': {
      edit: [', ...failed]', ']'],
      steps: isolate(3000, 'm1', 10_000),
      finds: /the old member gets format 2/,
    },
    'also counts those that have left': {
      edit: [/if \(reason !== 'failed'\) return/, ''],
      steps: stop(3000, 'm1'),
      finds: /still writes the old format/,
    },
  },
}

export const load: Pattern = {
  goal: "every member knows its peers' recent load, and their other metadata",
  code: shown('src/docs/joins-and-leaves.md', 'measureLoad()'),
  setUp: (run, code) => async (host) => {
    const { cluster } = host
    await evaluate(code, { cluster, measureLoad: () => run.now })
    run.every(host, 1000, () => {
      // Excuse: a fault delays it.
      for (const { name, metadata } of run.isCalm(5000) ? cluster.peers() : []) {
        run.check(metadata.role !== undefined, `${name} has lost its role`)
        run.check(run.now - metadata.load < 5000, `${host.name} has an old load of ${name}`)
      }
    })
  },
  mistakes: {
    'publishes only the load': { edit: ['updateMetadata', 'setMetadata'], steps: [], finds: /has lost its role/ },
  },
}
