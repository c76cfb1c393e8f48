/** The scenes: what is done, and who must see what. Each says how it can be sabotaged. */
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { LeaveReason } from 'rollcall'
import { partition } from './partition.ts'
import type { Started } from './processes.ts'
import { ALL, type Scene } from './stage.ts'
import type { Expectation, Sight, Told } from './watch.ts'

/** Well below a suspicion among five members, which lasts 2 s: a member that wakes by then can still refute it. */
const PAUSE_MS = 1200

/** Twice as long as a suspicion. */
const BUSY_MS = 4000

/** Within this time, the datagrams that were sent before a step of the rotation have arrived. */
const KEY_STEP_MS = 150

export const SCENES: readonly Scene[] = [
  {
    name: 'join',
    text: 'api starts first. Four more services start, and are given only its address.',
    check: 'All five list each other.',
    async play({ act, processes, sabotaged }) {
      await act(ALL.map((observer) => ({ observer, sights: others(observer).map(join) })), async () => {
        const { address } = await processes.start('api', [])
        // Sabotage: without a seed web is alone, and stays alone.
        await Promise.all(others('api').map((name) => processes.start(name, sabotaged && name === 'web' ? [] : [address])))
      })
    },
  },
  {
    name: 'metadata',
    text: 'jobs changes the status in its metadata.',
    check: 'The other four have the new status.',
    async play({ act, processes, sabotaged }) {
      await act(bySome(others('jobs'), update('jobs', 'draining')), () => {
        // Sabotage: jobs is not told.
        if (!sabotaged) processes.order('jobs', { type: 'set-status', status: 'draining' })
      })
    },
  },
  {
    name: 'pause',
    text: `mail stalls for ${PAUSE_MS / 1000} s, as in a long garbage collection.`,
    check: 'Nobody removed mail.',
    suspect: 'mail',
    async play({ act, processes, sabotaged }) {
      await act(staying('mail', update('mail', 'awake')), () => {
        // Sabotage: the stall outlasts the suspicion.
        processes.order('mail', { type: 'stall', ms: sabotaged ? 20 * PAUSE_MS : PAUSE_MS })
        processes.order('mail', { type: 'set-status', status: 'awake' })
      })
    },
  },
  {
    name: 'busy',
    text: `web blocks its event loop for ${BUSY_MS / 1000} s, but runs with "thread: true".`,
    check: 'The other four saw that web was busy, and kept it.',
    async play({ act, processes, sabotaged }) {
      await act(staying('web', busy('web'), update('web', 'done')), () => {
        // Sabotage: web stays responsive.
        if (!sabotaged) processes.order('web', { type: 'stall', ms: BUSY_MS })
        processes.order('web', { type: 'set-status', status: 'done' })
      })
    },
  },
  {
    name: 'keys',
    text: 'All five rotate their encryption key. Then mail changes its status.',
    check: 'The other four received that under the new key.',
    async play({ act, processes, sabotaged }) {
      await act(staying('mail', update('mail', 'rotated')), async () => {
        // Sabotage: web is left behind with the old key.
        const given = sabotaged ? others('web') : ALL
        await processes.rotateKey(given, randomBytes(32).toString('base64'), () => sleep(KEY_STEP_MS))
        processes.order('mail', { type: 'set-status', status: 'rotated' })
      })
    },
  },
  {
    name: 'restart',
    text: 'auth is killed, and a new process takes its name at another port.',
    check: 'The other four replaced the old process with the new one.',
    async play({ act, processes, sabotaged }) {
      const [former, { address }] = await Promise.all([processes.started('auth'), processes.started('api')])
      // On a slow machine, the crash is detected before the successor has joined.
      const sights = [leave('auth', 'replaced', 'failed'), newInstance('auth', former)]
      await act([...bySome(others('auth'), ...sights), { observer: 'auth', sights: others('auth').map(join) }], async () => {
        // Sabotage: auth does not come back.
        await (sabotaged ? processes.kill('auth') : processes.restart('auth', [address]))
      })
    },
  },
  {
    name: 'leave',
    text: 'web leaves gracefully, as in a deploy.',
    check: 'The other four saw web leave.',
    async play({ act, processes, sabotaged }) {
      // Sabotage: web ends without a graceful leave.
      await act(bySome(others('web'), leave('web', 'left')), () => processes.end('web', { type: sabotaged ? 'close' : 'leave' }))
    },
  },
  {
    name: 'kill',
    text: 'jobs gets SIGKILL, so the others must find out by themselves.',
    check: 'The other three removed jobs.',
    suspect: 'jobs',
    async play({ act, processes, sabotaged }) {
      await act(bySome(others('jobs', 'web'), leave('jobs', 'failed')), async () => {
        // Sabotage: jobs lives on.
        if (!sabotaged) await processes.kill('jobs')
      })
    },
  },
  partition,
]

function others(...names: readonly string[]): readonly string[] {
  return ALL.filter((other) => !names.includes(other))
}

function bySome(observers: readonly string[], ...sights: readonly Sight[]): readonly Expectation[] {
  return observers.map((observer) => ({ observer, sights }))
}

/** The others must see that, and must not remove the member meanwhile. */
function staying(name: string, ...sights: readonly Sight[]): readonly Expectation[] {
  return others(name).map((observer) => ({ observer, sights, never: leave(name, 'failed') }))
}

function join(name: string): Sight {
  return { what: `${name} join`, isIt: ({ type, member }) => type === 'join' && member.name === name }
}

function newInstance(name: string, former: Started): Sight {
  const isIt = ({ type, member }: Told): boolean =>
    type === 'join' && member.name === name && member.instance !== former.instance
  return { what: `a new instance of ${name} join`, isIt }
}

function update(name: string, status: string): Sight {
  const isIt = ({ type, member }: Told): boolean =>
    type === 'update' && member.name === name && member.metadata.status === status
  return { what: `${name} become ${status}`, isIt }
}

function busy(name: string): Sight {
  const isIt = ({ type, member }: Told): boolean => type === 'update' && member.name === name && member.busy === true
  return { what: `${name} become busy`, isIt }
}

function leave(name: string, ...reasons: readonly LeaveReason[]): Sight {
  const isIt = (event: Told): boolean => event.type === 'leave' && event.member.name === name && reasons.includes(event.reason)
  return { what: `${name} leave (${reasons.join(' or ')})`, isIt }
}
