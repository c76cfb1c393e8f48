/** Says why keys have not started. */
import type { TasksContext } from './transport/client.ts'
import { Alarm } from './alarm.ts'
import type { Claims } from './claims.ts'
import type { Peer } from './peer.ts'
import type { Planner } from './planner.ts'

/** Hosts that start together have met by then. */
const MIN_HOSTS_MS = 5000
/** By then a task has stopped, and a silent peer has usually been removed. */
const CONFIRMATION_MS = 10_000

const NAMES_SHOWN = 3

export interface WaitWarningsParts extends Pick<TasksContext, 'surroundings' | 'warn'> {
  readonly name: string
  readonly peers: ReadonlyMap<number, Peer>
  readonly claims: Claims
  readonly planner: Planner
  readonly nextSerial: () => number
}

export class WaitWarnings {
  readonly #parts: WaitWarningsParts
  /** Set only while something waits. */
  readonly #alarm: Alarm

  constructor(parts: WaitWarningsParts) {
    this.#parts = parts
    this.#alarm = new Alarm(parts.surroundings)
  }

  update(): void {
    const { claims, planner, nextSerial } = this.#parts
    if (!this.#lacksHosts && planner.unassigned + claims.waiting.size === 0) this.#alarm.cancel()
    else if (!this.#alarm.isSet) {
      const serial = nextSerial()
      this.#alarm.set(this.#lacksHosts ? MIN_HOSTS_MS : CONFIRMATION_MS, () => this.#onTimeout(serial))
    }
  }

  get #lacksHosts(): boolean {
    const { hasKeys, hostCount, minHosts } = this.#parts.planner
    return hasKeys && hostCount < minHosts
  }

  #onTimeout(serial: number): void {
    const { name, claims, planner, peers } = this.#parts
    const tasks = `the tasks ${JSON.stringify(name)}`
    this.update()
    if (this.#lacksHosts) {
      const problem = `minHosts is ${planner.minHosts}, and this member knows of ${planner.hostCount}`
      this.#warn('min-hosts', `${tasks} do not run here: ${problem}; start or reconnect more hosts, or lower minHosts`)
    } else if (planner.unassigned > 0 || claims.waitsSince(serial)) {
      const awaited = [...peers.values()].filter((peer) => !peer.isKnown || claims.waitsFor(peer))
      this.#warn(
        'unconfirmed',
        `some of ${tasks} have waited ${CONFIRMATION_MS / 1000} s to start: ${causeOf(awaited)}`,
      )
    }
  }

  #warn(kind: string, message: string): void {
    const { name, warn } = this.#parts
    warn({ kind: `tasks-${kind}`, about: name }, 'ROLLCALL_TASK', message)
  }
}

function causeOf(awaited: readonly Peer[]): string {
  if (awaited.length === 0)
    return 'a peer lists a member with tasks that this member has not met; check the network, keys and allow between the two'
  const names = awaited.slice(0, NAMES_SHOWN).map(({ name }) => JSON.stringify(name))
  const more = awaited.length > NAMES_SHOWN ? ` and ${awaited.length - NAMES_SHOWN} more` : ''
  const remedy = 'look there for a blocked event loop, a broken link or a task that ignores its signal'
  return `no confirmation has come from ${names.join(', ')}${more}; ${remedy}`
}
