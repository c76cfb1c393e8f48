/**
 * The last two phases of a scenario: an overload, and a leave with open requests. They follow all other measurements
 * and have their own measures, so a trade for them covers nothing else.
 */
import type { Simulation } from '../../../sim/index.ts'
import type { VirtualProcess } from '../../../sim/process/process.ts'
import type { Cluster } from '../../../src/index.ts'
import type { Conditions } from './conditions.ts'
import type { Measures } from './observations.ts'

/** The peer computes or waits for that long, and then replies. It replies to no `log` or `poll`. */
type Task = { readonly kind: 'compute' | 'wait'; readonly ms: number } | { readonly kind: 'log' | 'poll' }
type Timeout = number | 'default'

interface Request {
  readonly askedMs: number
  settledMs?: number
  isAnswered?: boolean
}

/** Twice what the peer can handle. */
const OVERLOAD = { forMs: 8000, everyMs: 40, handlerMs: 80 }

/** After an overload. A leave is more patient with a peer that has just been behind. */
const REST_MS = 3000

const LONG_MS = 30_000
const REPLIES_APART_MS = 150
const LEAVE_AFTER_MS = 5
/** What has not happened after this long counts as happening then. */
const MOST_WAIT_MS = 40_000

const TIMEOUTS: Record<Exclude<Conditions['openRequests'], 'none'>, readonly Timeout[]> = {
  equal: [5000, 5000, 5000, 5000],
  rising: ['default', 2000, 5000, 8000],
  falling: [LONG_MS, 20_000, 15_000, 10_000],
  'with-poll': ['default', 5000, 2000],
}

export class RequestPhases {
  readonly #sim: Simulation
  readonly #caller: Cluster
  readonly #process: VirtualProcess
  readonly #peerName: string
  #missingLogs = 0

  constructor(sim: Simulation, callerHost: string, peerHost: string) {
    const [peer, peerProcess] = [sim.cluster(peerHost), sim.surroundingsOf(peerHost) as VirtualProcess]
    this.#sim = sim
    this.#caller = sim.cluster(callerHost)
    this.#process = sim.surroundingsOf(callerHost) as VirtualProcess
    this.#peerName = peer.self.name
    peer.on('message', ({ data, reply }) => {
      const task = data as Task
      if (task.kind === 'log') this.#missingLogs--
      else if (task.kind === 'wait') peerProcess.timer(task.ms, () => reply('done'))
      else if (task.kind === 'compute') {
        if (task.ms > 0) peerProcess.compute(task.ms)
        reply('done')
      }
    })
  }

  async play({ overload, openRequests }: Conditions): Promise<Measures> {
    return {
      ...(overload === 'none' ? {} : await this.#overload(overload === 'with-sends')),
      ...(openRequests === 'none' ? {} : await this.#leave(TIMEOUTS[openRequests], openRequests === 'with-poll')),
    }
  }

  /** The load is open-loop: it keeps its rate whatever becomes of the requests. */
  async #overload(withSends: boolean): Promise<Measures> {
    const sim = this.#sim
    const requests: Request[] = []
    // Afterwards, nothing of the scenario's own load counts as a backlog.
    await this.#timeToRespond()
    for (let ms = 0; ms < OVERLOAD.forMs; ms += OVERLOAD.everyMs) {
      if (withSends) this.#log()
      requests.push(this.#ask({ kind: 'compute', ms: OVERLOAD.handlerMs }, 'default'))
      await sim.run(OVERLOAD.everyMs)
    }
    const recoveryMs = await this.#timeToRespond()
    await this.#runUntil(() => requests.every(({ settledMs }) => settledMs !== undefined))
    await sim.run(REST_MS)
    return {
      'time to settle under overload': Math.max(
        ...requests.map(({ askedMs, settledMs = sim.now }) => settledMs - askedMs),
      ),
      'time to recover from overload': recoveryMs,
      'rejected requests under overload': requests.filter(({ isAnswered }) => !isAnswered).length,
      'lost messages under overload': this.#missingLogs,
    }
  }

  async #leave(timeouts: readonly Timeout[], withPoll: boolean): Promise<Measures> {
    const sim = this.#sim
    const requests = timeouts.map((timeout, index) =>
      this.#ask({ kind: index === 0 ? 'compute' : 'wait', ms: index * REPLIES_APART_MS }, timeout),
    )
    if (withPoll) this.#ask({ kind: 'poll' }, LONG_MS)
    await sim.run(LEAVE_AFTER_MS)
    const beganMs = sim.now
    let endedMs: number | undefined
    this.#process.whenEnded(() => (endedMs = sim.now))
    this.#process.told(() => void this.#caller.leave())
    await this.#runUntil(() => endedMs !== undefined)
    const answered = requests.filter(({ isAnswered }) => isAnswered)
    // Waiting for a reply that then arrives is no loss.
    const idleSinceMs = Math.max(beganMs, ...answered.map(({ settledMs = 0 }) => settledMs))
    return {
      'lost replies at a leave': requests.length - answered.length,
      'time to leave after the last reply': (endedMs ?? sim.now) - idleSinceMs,
    }
  }

  /** The latency of a request that costs the peer nothing. */
  async #timeToRespond(): Promise<number> {
    const request = this.#ask({ kind: 'compute', ms: 0 }, MOST_WAIT_MS)
    await this.#runUntil(() => request.settledMs !== undefined)
    const { askedMs, settledMs = 0, isAnswered } = request
    return isAnswered ? settledMs - askedMs : MOST_WAIT_MS
  }

  #log(): void {
    this.#missingLogs++
    this.#process.told(() => void this.#caller.send(this.#peerName, { kind: 'log' } satisfies Task))
  }

  #ask(task: Task, timeoutMs: Timeout): Request {
    const request: Request = { askedMs: this.#sim.now }
    const settle = (isAnswered: boolean) => () => Object.assign(request, { settledMs: this.#sim.now, isAnswered })
    const options = timeoutMs === 'default' ? {} : { timeoutMs }
    this.#process.told(() => void this.#caller.ask(this.#peerName, task, options).then(settle(true), settle(false)))
    return request
  }

  async #runUntil(isDone: () => boolean): Promise<void> {
    const untilMs = this.#sim.now + MOST_WAIT_MS
    while (!isDone() && this.#sim.now < untilMs) await this.#sim.run(100)
  }
}
