import { setTimeout as sleep } from 'node:timers/promises'
import { ownersOf, RollcallError } from '../../../../src/index.ts'
import { evaluate, shown } from '../code.ts'
import type { Pattern } from '../pattern.ts'
import { sameItems } from '../run.ts'
import { add, isolate } from '../scenarios.ts'

/** How long after its start a member adds its handler. */
const UNREADY_MS = 400

export const retry: Pattern = {
  goal: 'no payment is charged twice, and a member that is not ready yet fails none',
  code: shown('src/docs/messaging.md', 'mayHaveRun === false'),
  setUp(run, code) {
    const charged = new Set()
    let payments = 0
    return async (host) => {
      const { cluster } = host
      const chargeOnce = await evaluate(code, { cluster, ownersOf, RollcallError, sleep }, 'chargeOnce')
      run.every(host, 250, async () => {
        const [startMs, account] = [run.now, `account-${payments++}`]
        const error = await chargeOnce(account, 250).then(
          () => undefined,
          (thrown) => thrown,
        )
        if (error === undefined) return run.check(charged.has(account), `${account} was not charged`)
        // Excuse: the handler may have run, this member has stopped, or a fault outlasts the attempts.
        const isExcused = error.mayHaveRun || cluster.state !== 'running' || run.faults.since(startMs - 5000).length > 0
        run.check(isExcused, `a payment fails: ${error.message}`)
      })
      await cluster.start()
      await sleep(UNREADY_MS)
      cluster.method('charge').handle(({ account }) => {
        run.check(!charged.has(account), `${account} is charged twice`)
        charged.add(account)
      })
    }
  },
  mistakes: {
    'retries every error': {
      edit: ['!isSafe || ', ''],
      steps: [{ atMs: 3000, do: 'pause', host: 'm1', forMs: 2500 }],
      finds: /is charged twice/,
    },
    'never retries': { edit: ['attempt === 5', 'true'], steps: add(3000, 'm3'), finds: /a payment fails.*no handler/ },
  },
}

export const callAll: Pattern = {
  goal: 'each listed member gives a result or an error',
  code: shown('src/docs/messaging.md', 'Promise.allSettled('),
  setUp: (run, code) => (host) => {
    const { cluster } = host
    cluster.method('size').handle(() => host.name)
    run.every(host, 2000, async () => {
      const [startMs, listed, reported] = [run.now, cluster.members().map(({ name }) => name), []]
      const log = (name, _, result) => {
        reported.push(name)
        // Excuse: a call fails if its member leaves, or does not reply in time.
        run.check(result === name || !run.isCalm(1000 + run.now - startMs), `${name} gives ${result}`)
      }
      await evaluate(code, { cluster, console: { log } }).catch(() => {})
      run.check(sameItems(reported, listed), `only [${reported.join()}] are reported`)
    })
  },
  mistakes: {
    'stops at the first error': {
      edit: [/allSettled\((.*)\)$/m, 'all($1).then((values) => Promise.allSettled(values))'],
      steps: isolate(3000, 'm1', 4000),
      finds: /only \[\] are reported/,
    },
  },
}
