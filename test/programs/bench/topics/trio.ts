/** One publisher and two subscribers, each a process. They inherit Node's flags, such as `--cpu-prof`. */
import { fork } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { childEnvironment } from '../../../processes/environment.ts'
import type { BusOptions } from './bus.ts'
import type { Participant, Report } from './participant.ts'

/** Time for the subscriptions to take effect. */
const SETTLE_MS = 300

type Result<Method extends keyof Participant> = Awaited<ReturnType<Participant[Method]>>

export class Remote {
  readonly #child = fork(new URL('participant.js', import.meta.url), {
    execArgv: [...process.execArgv, '--expose-gc'],
    env: childEnvironment(),
  })
  readonly #exited = once(this.#child, 'exit')
  readonly #replies: ((value: never) => void)[] = []

  constructor() {
    this.#child.on('message', ([id, value]: [number, never]) => this.#replies[id]?.(value))
  }

  call<Method extends keyof Participant>(
    method: Method,
    ...parameters: Parameters<Participant[Method]>
  ): Promise<Result<Method>> {
    return new Promise((resolve, reject) => {
      this.#child.send([this.#replies.push(resolve) - 1, method, parameters])
      void this.#exited.then(() => reject(new Error(`A process exited during ${method}()`)))
    })
  }

  async stop(): Promise<void> {
    if (this.#child.connected) this.#child.disconnect()
    await this.#exited
  }
}

export class Trio {
  readonly publisher: Remote = new Remote()
  readonly subscribers: readonly [Remote, Remote] = [new Remote(), new Remote()]
  readonly all: readonly Remote[] = [this.publisher, ...this.subscribers]
  #published = 0

  async open(options: BusOptions): Promise<void> {
    const key = randomBytes(32).toString('hex')
    const seeds: string[] = []
    for (const remote of this.all) {
      const role = remote === this.publisher ? 'publisher' : 'subscriber'
      seeds.push(await remote.call('open', options, { key, seeds }, role))
    }
    await sleep(SETTLE_MS)
  }

  /** Waits until both subscribers have `count` more messages. */
  async delivered(count: number): Promise<void> {
    this.#published += count
    await Promise.all(this.subscribers.map((remote) => remote.call('expect', this.#published)))
  }

  async total(figure: keyof Report): Promise<number> {
    const reports = await Promise.all(this.all.map((remote) => remote.call('report')))
    return reports.reduce((sum, report) => sum + report[figure], 0)
  }

  async stop(): Promise<void> {
    await Promise.all(this.all.map((remote) => remote.stop()))
  }
}
