/** The parent's side of `member.ts`. */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import type { ClusterOptions } from '../../src/index.ts'
import { ROOT } from '../repository.ts'
import { kill, launchNode, nextMessage } from './launch.ts'
import type { Context } from './member.ts'

const MEMBER = join(ROOT, 'dist/test/processes/member.js')

interface Reply {
  readonly id: number
  readonly value?: unknown
  readonly error?: string
}

/** They must survive JSON. */
export type MemberOptions = ClusterOptions & {
  /** Makes the option `keys` a function that reads this file. */
  readonly keyFile?: string
  /** Makes the option `onShutdown` call `state.onShutdown`. */
  readonly hasShutdownHook?: boolean
}

/** A member on 127.0.0.1, in a process of its own. */
export class MemberProcess {
  readonly name: string
  /** Empty until it has started. */
  address = ''
  port = 0
  readonly #child: ChildProcess
  #nextId = 0

  /** `build` is the folder of a built package, of any version. */
  constructor(name: string, build: string, options: MemberOptions) {
    this.name = name
    this.#child = launchNode(MEMBER, [JSON.stringify({ host: '127.0.0.1', port: 0, ...options, name })], { cwd: build })
    // Each open call of run() listens.
    this.#child.setMaxListeners(0)
  }

  async start(): Promise<void> {
    const self = await this.run(async ({ cluster }) => {
      await cluster.start()
      return { address: cluster.self.address, port: cluster.self.port }
    })
    Object.assign(this, self)
  }

  /** Runs a function inside the process. It is sent as source text, so it can use only its parameters and globals. */
  async run<Args extends unknown[], Result>(task: (context: Context, ...args: Args) => Result, ...args: Args) {
    const id = this.#nextId++
    // If the process is gone, nextMessage() reports it.
    this.#child.send({ id, source: String(task), args }, () => {})
    const { value, error } = await nextMessage<Reply>(this.#child, (reply) => reply.id === id)
    if (error !== undefined) throw new Error(`${this.name}: ${error}`)
    return value as Awaited<Result>
  }

  /** Receives what functions inside the process pass to `report`. */
  onReport<Report>(handler: (report: Report) => void): void {
    this.#child.on('message', ({ report }: { report?: Report }) => {
      if (report !== undefined) handler(report)
    })
  }

  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#child.kill(signal)
  }

  /** Sends SIGTERM, and resolves with the signal or exit code with which the process ends. */
  async terminate(): Promise<string | number> {
    const child = this.#child
    if (child.kill('SIGTERM')) await once(child, 'exit')
    return child.signalCode ?? (child.exitCode as number)
  }

  kill(): Promise<void> {
    return kill(this.#child)
  }
}
