/** Plays one scenario from the subject's creation to its end, and returns the rules that it has broken. */
import { isDeepStrictEqual } from 'node:util'
import { Caller } from './caller.ts'
import { Peers, SUBJECT } from './peers.ts'
import { type Place, PLACES } from './places.ts'
import type { Scenario } from './scenarios.ts'
import { Subject } from './subject.ts'
import { eventually, virtualWorld, type World } from './worlds.ts'

/** Long enough for the lease's job to stop, and for every late abort. */
const AFTERMATH_MS = 250

export async function play(scenario: Scenario, world: World = virtualWorld(scenario.seed)): Promise<string[]> {
  const run = new Run(scenario, world)
  await world.run(run.play()).catch((error) => run.broken.add(`the run fails: ${error.stack}`))
  return [...run.broken]
}

class Run {
  readonly broken = new Set<string>()
  readonly #scenario: Scenario
  readonly #world: World
  readonly #place: Place
  readonly #peers: Peers
  #subject: Subject
  #caller: Caller

  constructor(scenario: Scenario, world: World) {
    this.#scenario = scenario
    this.#world = world
    this.#place = PLACES[scenario.place]
    this.#peers = new Peers(world)
  }

  async play(): Promise<void> {
    try {
      await this.#peers.start()
      this.#createSubject()
      if (this.#place.from !== 'idle') await this.#settleIn()
      await this.#makeCalls()
      if (!this.#subject.isEnding) await this.#checkRunning()
      await this.#end()
      if (this.#subject.isGraceful && this.#isConnected) await this.#checkGracefulLeave()
      await this.#checkEnded()
    } finally {
      await Promise.all([this.#subject?.close(), this.#peers.close()])
    }
  }

  readonly #check = (holds: boolean, otherwise: string): void => {
    if (!holds) this.broken.add(otherwise)
  }

  async #await(condition: () => boolean, otherwise: string): Promise<void> {
    this.#check(await eventually(this.#world, condition), otherwise)
  }

  /** Waits until the list is empty. */
  async #awaitNone(list: () => string[], otherwise: string): Promise<void> {
    await eventually(this.#world, () => list().length === 0)
    for (const item of list()) this.broken.add(`${item} ${otherwise}`)
  }

  #createSubject(): void {
    const { thread, unref, catchesErrors } = this.#scenario
    this.#subject = new Subject({
      world: this.#world,
      peers: this.#peers,
      check: this.#check,
      catchesErrors: catchesErrors || this.#place.inside === 'onHandlerError',
      options: (subject) => ({ thread, unref, ...this.#place.options?.(subject) }),
    })
    this.#caller = new Caller(this.#subject)
  }

  async #settleIn(): Promise<void> {
    const { cluster, termSignals } = this.#subject
    await cluster.start()
    const members = [cluster, this.#peers.peer, this.#peers.bystander]
    const isKnown = () => members.every(({ presence }) => presence.find().length === members.length)
    await this.#await(() => isKnown() && termSignals.at(-1)?.aborted === false, 'it does not join and gain its lease')
  }

  async #makeCalls(): Promise<void> {
    const [subject, { inside, reach }, { calls, ending, later }] = [this.#subject, this.#place, this.#scenario]
    let isReached = false
    const act = () => {
      isReached = true
      for (const step of calls) this.#caller.make(step)
      return ending
    }
    if (inside !== undefined) subject.onNext(inside, act)
    const way = reach(subject)
    if (way instanceof Promise) await way
    if (inside === undefined) act()
    await this.#await(() => isReached, 'the place is not reached')

    if (later !== undefined) {
      await this.#world.sleep(later.afterMs)
      for (const step of later.calls) this.#caller.make(step)
    }
    if (subject.cluster.state === 'idle') this.#caller.make({ call: 'Cluster.start' })
    await this.#awaitNone(() => this.#caller.due, 'does not settle')
    await this.#await(() => subject.cluster.state !== 'starting', 'the start does not end')
  }

  get #isConnected(): boolean {
    return !this.#place.isApart && this.#world.faults?.isCutOff !== true
  }

  async #checkRunning(): Promise<void> {
    const [{ cluster, metadata, accepted }, peers] = [this.#subject, this.#peers]
    this.#subject.checkList()
    this.#check(isDeepStrictEqual({ ...cluster.self.metadata }, metadata), 'a change of metadata is lost')
    if (!this.#isConnected) return
    const { peer, received } = peers
    const entries = ({ presence }) => new Map(presence.of(SUBJECT))
    await this.#awaitAll({
      'the peer has other metadata': () => isDeepStrictEqual(peer.member(SUBJECT)?.metadata, cluster.self.metadata),
      'the peer has other presence entries': () => isDeepStrictEqual(entries(peer), entries(cluster)),
      'a published message is lost without a gap': () =>
        peers.hasHadGap || accepted.published.every((number) => received.published.includes(number)),
    })
  }

  /** A late abort can end the cluster meanwhile, and then nothing more is owed. */
  async #awaitAll(conditions: Record<string, () => boolean>): Promise<void> {
    for (const [otherwise, holds] of Object.entries(conditions))
      await this.#await(() => this.#subject.isEnding || holds(), otherwise)
  }

  async #end(): Promise<void> {
    const subject = this.#subject
    this.#caller.make({ call: `Cluster.${this.#scenario.end}` })
    const error = await subject.cluster.closed
    const held = subject.resources.held.filter((resource) => !resource.startsWith('a timer'))
    for (const resource of held) this.broken.add(`${resource} is left when \`closed\` resolves`)
    this.#check(error === undefined || subject.options['name'] !== SUBJECT, `it closes with ${error?.stack}`)
  }

  async #checkGracefulLeave(): Promise<void> {
    const [{ owed }, peers] = [this.#subject, this.#peers]
    await this.#await(() => peers.leaveReason === 'left', 'the peer does not see a graceful leave')
    const received = Object.values(peers.received).flat()
    const hasAll = owed.every((number) => received.includes(number))
    this.#check(hasAll, 'a graceful leave loses a message')
  }

  async #checkEnded(): Promise<void> {
    const [subject, caller, { received }] = [this.#subject, this.#caller, this.#peers]
    await this.#awaitNone(() => caller.open, 'is open after the end')
    // The cluster closes its pools, but does not wait for their open calls.
    await this.#await(() => subject.openClients.size === 0, 'a client of the pool is never closed')
    await this.#world.sleep(AFTERMATH_MS)

    for (const resource of subject.resources.held) this.broken.add(`${resource} outlives the cluster`)
    for (const call of caller.stillListening) this.broken.add(`${call} still listens to its signal`)
    subject.failures.checkAllArrived()
    this.#check(subject.cluster.state === 'closed' && subject.hasEmittedClose, 'it has not closed')
    const hasTerm = subject.lease?.token !== undefined || subject.termSignals.some(({ aborted }) => !aborted)
    this.#check(!hasTerm, 'a term outlives the cluster')

    const { lost } = subject.cluster.stats().messaging
    const missing = () => subject.accepted.sent.filter((number) => !received.sent.includes(number))
    await this.#await(() => missing().length <= lost, 'a sent message is lost, but not counted')
    for (const [how, numbers] of Object.entries(received)) {
      const isRising = numbers.every((number, index) => index === 0 || number > numbers[index - 1])
      this.#check(isRising, `${how} messages arrive twice or out of order`)
    }
  }
}
