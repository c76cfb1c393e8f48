/** Pinned runs for the ways in which `start()` ends. The trace has the time of that, and the text of each warning and error. */
import type { Scenario } from '../../../sim/index.ts'
import { ordinaryOptions, podName, podNames } from '../../ordinary.ts'
import type { Case } from './cases.ts'

const [FIRST, SECOND, THIRD] = podNames(3)
const SILENT = '198.51.100.7'

const step = (atMs: number, action: string, host: string) => ({ atMs, do: action, host })

/** `given` has the options of each member. The last step puts what all have been told into the trace. */
function pinned(name: string, given: object[], { start = {}, steps = [], callAtMs = 7919 } = {}): Case {
  const names = podNames(given.length)
  const call = { ...step(callAtMs, 'call', FIRST), with: null }
  const told = []
  const service = ({ cluster, name: host }) => {
    const note = (what) => told.push([host, performance.now(), what])
    cluster.on('warning', ({ message }) => note(message))
    cluster.start(start).then(note, ({ message }) => note(message))
  }
  const options = (host: string) => ({ ...ordinaryOptions(host), cluster: 'shop', ...given[names.indexOf(host)] })
  const scenario = { seed: 41, members: names.length, names, warm: false, steps: [...steps, call] } as Scenario
  return { name, scenario, options: { options, service, call: () => told.splice(0) } }
}

const saving = (seeds: string[]) => ({ seeds, seedsFile: 'peers.json' })

export const START_CASES: readonly Case[] = [
  pinned('start-with-discover', [{ discover: 'lan' }, { discover: 'lan' }, { discover: 'lan', observe: true }], {
    steps: [step(2213, 'restart', SECOND)],
  }),
  pinned('start-with-saved-peers', [saving([]), saving([FIRST]), saving([THIRD, SILENT, FIRST])], {
    steps: [
      step(2213, 'restart', FIRST),
      step(4917, 'vanish', SECOND),
      step(4917, 'crash', THIRD),
      step(5113, 'restart', FIRST),
      step(11_003, 'restart', SECOND),
      step(11_003, 'restart', THIRD),
    ],
    callAtMs: 13_111,
  }),
  pinned('start-without-a-port', [
    { port: 7946, seeds: [FIRST] },
    { port: 7946, seeds: [FIRST, SILENT] },
  ]),
  pinned('start-with-required', [{ seeds: [FIRST] }, { seeds: [FIRST] }, { seeds: [FIRST, THIRD] }], {
    start: { required: true },
    steps: [step(0, 'crash', FIRST), step(1917, 'restart', FIRST)],
  }),
  pinned('start-without-a-reply', [{ seeds: [FIRST] }, { seeds: [podName(9), SILENT, `${FIRST}:7001`, THIRD] }, {}], {
    start: { joinTimeoutMs: 1300 },
    steps: [
      { atMs: 0, do: 'partition', groups: [[THIRD]] },
      { atMs: 2111, do: 'heal' },
    ],
  }),
]
