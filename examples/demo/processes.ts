/** The demo's processes: starts them, forwards their reports, ends them. */
import { fork, type ChildProcess } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { on, once } from 'node:events'
import { extname } from 'node:path'
import type { Order, Report } from './messages.ts'

/** The compiled file, next to this one when both are compiled. */
const SERVICE = new URL(`./service${extname(import.meta.filename)}`, import.meta.url)

export interface Started {
  readonly address: string
  /** Id of this life. */
  readonly instance: string
}

export interface ProcessHandlers {
  readonly reported: (name: string, report: Report) => void
  /** A process has ended, although the demo did not ask it to. */
  readonly crashed: (error: Error) => void
}

interface Running {
  readonly child: ChildProcess
  readonly started: Promise<Started>
  mayEnd: boolean
}

export class Processes {
  /** The key that a process starts with, as base64. */
  #key = randomBytes(32).toString('base64')
  readonly #handlers: ProcessHandlers
  /** The running processes. Key: name. Bound: the demo's services. */
  readonly #running = new Map<string, Running>()

  constructor(handlers: ProcessHandlers) {
    this.#handlers = handlers
  }

  get pids(): readonly (readonly [name: string, pid: number | undefined])[] {
    return [...this.#running].map(([name, { child }]) => [name, child.pid])
  }

  /** Resolves when the service reports that its cluster has started; rejects if its process ends first. */
  start(name: string, seeds: readonly string[]): Promise<Started> {
    return this.#run(name, this.#fork(name, seeds))
  }

  /** Kills a process and starts its successor. That is loaded first: on a busy machine, loading takes longer than failure detection. */
  async restart(name: string, seeds: readonly string[]): Promise<Started> {
    const child = this.#fork(name, seeds, { ROLLCALL_DEMO_STANDBY: '1' })
    try {
      await once(child, 'message')
      await this.kill(name)
    } catch (error) {
      child.kill('SIGKILL')
      throw error
    }
    child.send('start')
    return this.#run(name, child)
  }

  #fork(name: string, seeds: readonly string[], env: NodeJS.ProcessEnv = {}): ChildProcess {
    return fork(SERVICE, [name, ...seeds], { env: { ...process.env, ...env, ROLLCALL_DEMO_KEY: this.#key } })
  }

  #run(name: string, child: ChildProcess): Promise<Started> {
    const started = new Promise<Started>((resolve, reject) => {
      child.on('message', (message) => {
        const report = message as Report
        if (report.type === 'started') resolve(report)
        this.#handlers.reported(name, report)
      })
      child.once('error', reject)
      child.once('exit', (code, signal) => {
        const how = signal === null ? `with exit code ${code}` : `by ${signal}`
        const wanted = this.#running.get(name)?.mayEnd ?? true
        this.#running.delete(name)
        const error = new Error(`${name} ended ${how}`)
        reject(error)
        if (!wanted) this.#handlers.crashed(error)
      })
    })
    this.#running.set(name, { child, started, mayEnd: false })
    return started
  }

  /** What the process reported when it had started. */
  async started(name: string): Promise<Started> {
    return this.#get(name).started
  }

  order(name: string, order: Order): void {
    this.#get(name).child.send(order)
  }

  /** Every process takes each step before any takes the next. `pause` is awaited after each. */
  async rotateKey(names: readonly string[], key: string, pause: () => Promise<void>): Promise<void> {
    for (const step of ['add', 'use', 'remove'] as const) {
      await Promise.all(names.map((name) => this.#changeKeys(name, { type: 'keys', step, key: step === 'remove' ? this.#key : key })))
      await pause()
    }
    this.#key = key
  }

  async #changeKeys(name: string, order: Order): Promise<void> {
    this.order(name, order)
    for await (const [report] of on(this.#get(name).child, 'message')) if ((report as Report).type === 'keys-changed') return
  }

  /** Orders a process to end, and waits until it has. */
  async end(name: string, order: Order): Promise<void> {
    const running = this.#get(name)
    running.mayEnd = true
    const ended = new Promise<void>((resolve) => running.child.once('exit', () => resolve()))
    running.child.send(order)
    await ended
  }

  /** Kills a process, which cannot say good-bye. Resolves when it has ended. */
  async kill(name: string): Promise<void> {
    const running = this.#get(name)
    running.mayEnd = true
    const ended = new Promise<void>((resolve) => running.child.once('exit', () => resolve()))
    running.child.kill('SIGKILL')
    await ended
  }

  killAll(): void {
    for (const name of this.#running.keys()) void this.kill(name)
  }

  #get(name: string): Running {
    const running = this.#running.get(name)
    if (running === undefined) throw new Error(`${name} does not run`)
    return running
  }
}
