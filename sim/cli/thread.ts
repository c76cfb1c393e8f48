/**
 * Plays worlds in a worker thread. If the thread dies, or is silent for too long, the world that it was at counts as crashed, and a new
 * thread takes over.
 */
import { Worker } from 'node:worker_threads'
import { thrownText } from '../../src/thrown.ts'
import type { Job } from '../search/scenarios.ts'
import type { Examined } from './worlds.ts'

export interface ThreadOptions {
  /** The module that the thread runs: it is sent jobs, one at a time, and answers each with what it found. */
  readonly script: URL
  readonly workerData: unknown
  /** How long a job may take, in real milliseconds. */
  readonly patienceMs: number
  /** The thread is replaced after a reply that reports a larger heap. Default: never. */
  readonly recycleAtBytes?: number | undefined
}

interface Reply {
  readonly heapBytes?: number
}

const OVER = 'the swarm is over'

export class WorkerThread {
  readonly #options: ThreadOptions
  #worker: Worker | undefined
  #isOver = false
  /** Called with the result of the current job, or with why there is none. */
  #done: (result: Reply | string) => void = () => {}

  constructor(options: ThreadOptions) {
    this.#options = options
  }

  async play(job: Job): Promise<Examined> {
    const result = await this.request<Examined>(job)
    if (typeof result !== 'string') return result
    return { ...job, outcome: { ok: false, kind: 'crash', message: result, atMs: 0 }, faults: {}, ratio: undefined, outcomeHash: '', traceHash: '', members: 0, virtualMs: 0 }
  }

  /** Resolves with the thread's reply, or with the reason why there is none. */
  async request<Result extends object>(message: object): Promise<Result | string> {
    if (this.#isOver) return OVER
    // Node's longest timer has 24 days; a longer one would end at once.
    const patienceMs = Math.min(this.#options.patienceMs, 2_147_483_647)
    let timer: NodeJS.Timeout | undefined
    const result = await new Promise<Reply | string>((resolve) => {
      this.#done = resolve
      timer = setTimeout(() => resolve(`the worker was silent for ${patienceMs / 1000} s of real time`), patienceMs)
      this.#worker ??= this.#started()
      this.#worker.postMessage(message)
    })
    clearTimeout(timer)
    if (typeof result === 'string') {
      await this.#terminate()
      return result
    }
    const { heapBytes = 0, ...reply } = result
    if (heapBytes > (this.#options.recycleAtBytes ?? Infinity)) await this.#terminate()
    return reply as Result
  }

  async end(): Promise<void> {
    this.#isOver = true
    this.#done(OVER)
    await this.#terminate()
  }

  async #terminate(): Promise<void> {
    const worker = this.#worker
    this.#worker = undefined
    await worker?.terminate()
  }

  #started(): Worker {
    const worker = new Worker(this.#options.script, { workerData: this.#options.workerData })
    const died = (reason: string): void => {
      // Nobody waits for a thread that was replaced.
      if (this.#worker !== worker) return
      this.#worker = undefined
      this.#done(reason)
    }
    worker.on('message', (reply: Reply) => this.#done(reply))
    worker.on('error', (error) => died(`the worker died: ${thrownText(error)}`))
    worker.on('exit', (code) => died(`the worker ended with status ${code}`))
    return worker
  }
}
