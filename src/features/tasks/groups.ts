/** All tasks of one member: passes the layer's events and the member's lifecycle on to each name. */
import { RollcallError } from '../../index.ts'
import type { TasksClient, TasksContext, TasksPlugin } from './transport/client.ts'
import type { TasksEvent } from './transport/commands.ts'
import type { Settings } from './arguments.ts'
import { Calls } from './calls.ts'
import { Group, type Shared } from './group.ts'

export class Groups implements TasksPlugin, Shared {
  readonly context: TasksContext
  hasMetAll = false
  isLeaving: boolean
  hasEnded: boolean
  readonly calls: Calls
  /** Key: name. Bound: the service's own calls. */
  readonly #groups = new Map<string, Group>()
  /** The names of the peers, for a later group. Key: listing. Bound: the members. */
  readonly #peers = new Map<number, string>()
  #serial = 0

  constructor(client: TasksClient) {
    const { lifecycle } = client.context
    this.context = client.context
    this.isLeaving = lifecycle.ending !== undefined
    this.hasEnded = this.isLeaving && !lifecycle.isDraining
    this.calls = new Calls(client, this.#groups)
  }

  get stats(): object {
    return Object.fromEntries(this.#groups.entries().map(([name, { stats }]) => [name, stats]))
  }

  nextSerial(): number {
    return ++this.#serial
  }

  open(name: string, settings: Settings): Group {
    const group = this.#groups.getOrInsertComputed(name, () => this.#create(name))
    if (group.settings !== undefined) {
      const remedy = 'call createTasks() once for each name, or close() the earlier ones first'
      throw new RollcallError('ROLLCALL_STATE', `this member already has the tasks ${JSON.stringify(name)}; ${remedy}`)
    }
    group.open(settings)
    return group
  }

  onUnused(name: string): void {
    this.#groups.delete(name)
    this.calls.forget(name)
  }

  onStarted(): void {
    for (const group of this.#groups.values()) group.updateRole()
  }

  onEvent(event: TasksEvent): void {
    if (event.type === 'undelivered') return this.#warnOfUndelivered(event.name, event.peer)
    if ('name' in event) return this.#groups.get(event.name)?.onStatement(event)
    if (event.type === 'absent') return this.#groups.forEach((group) => group.onAbsence())
    if (event.type === 'join') this.#peers.set(event.listing, event.peer)
    else if (event.type === 'leave') this.#peers.delete(event.listing)
    else this.hasMetAll = event.hasMetAll
    for (const group of this.#groups.values()) {
      if (event.type === 'join') group.onJoin(event.listing, event.peer)
      else if (event.type === 'leave') group.onLeave(event.listing)
      else group.wake()
    }
  }

  stop(atOnce: boolean): void {
    this.isLeaving = true
    this.hasEnded ||= atOnce
    for (const group of this.#groups.values()) group.stop(atOnce)
  }

  #warnOfUndelivered(name: string, peer: string): void {
    const problem = `a change of the tasks ${JSON.stringify(name)} has not reached ${JSON.stringify(peer)}`
    const message = `${problem}, so some keys may not run; repair the link between the two`
    this.context.warn({ kind: `tasks-undelivered ${name}`, about: peer }, 'ROLLCALL_TASK', message)
  }

  #create(name: string): Group {
    const group = new Group(name, this)
    for (const [listing, peer] of this.#peers) group.onJoin(listing, peer)
    return group
  }
}
