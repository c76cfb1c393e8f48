/** Real processes of different versions in one cluster on 127.0.0.1. */
import { type ChildProcess, fork } from 'node:child_process'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import type { ClusterOptions } from '../../src/index.ts'
import { ROOT } from '../repository.ts'
import type { Context } from './member.ts'
import { rootOf, type Version } from './releases.ts'

interface Reply {
  readonly id: number
  readonly value?: unknown
  readonly error?: string
}

/** With `keyFile`, the option `keys` is a function that reads that file. */
type MemberOptions = ClusterOptions & { readonly keyFile?: string }

export class MemberProcess {
  readonly name: string
  address = ''
  port = 0
  readonly #child: ChildProcess
  readonly #exited: Promise<Omit<Reply, 'id'>>
  readonly #pending = new Map<number, (reply: Reply) => void>()
  #nextId = 0

  constructor(name: string, version: Version, options: MemberOptions) {
    this.name = name
    const script = join(ROOT, 'dist/test/compatibility/member.js')
    const args = [JSON.stringify({ ...options, name })]
    this.#child = fork(script, args, { cwd: rootOf(version), execArgv: [], serialization: 'advanced' })
    this.#child.on('message', (reply: Reply) => this.#pending.get(reply.id)?.(reply))
    this.#exited = new Promise((resolve) => {
      this.#child.on('exit', (code, signal) => resolve({ error: `exited with ${code ?? signal}` }))
      this.#child.on('error', ({ message }) => resolve({ error: message }))
    })
  }

  /** Runs a function inside the process. It is sent as source text, so it can use only its parameters and globals. */
  async run<Args extends unknown[], Result>(task: (context: Context, ...args: Args) => Result, ...args: Args) {
    const id = this.#nextId++
    const replied = new Promise<Reply>((resolve) => this.#pending.set(id, resolve))
    this.#child.send({ id, source: String(task), args })
    const { value, error } = await Promise.race([replied, this.#exited])
    this.#pending.delete(id)
    if (error !== undefined) throw new Error(`${this.name}: ${error}`)
    return value as Awaited<Result>
  }

  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#child.kill(signal)
  }

  async kill(): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.#exited
  }
}

/** Create it inside a test: its processes are killed when that test ends. */
export class Fleet {
  members: readonly MemberProcess[] = []
  readonly #options: MemberOptions

  /** The options apply to every member, and must survive JSON. */
  constructor(options: MemberOptions = {}) {
    this.#options = options
    onTestFinished(async () => {
      await Promise.all(this.members.map((member) => member.kill()))
    })
  }

  /** Starts a member with the running ones as seeds, and waits until all list each other. `prepare` comes first. */
  async start(
    name: string,
    version: Version,
    options: MemberOptions = {},
    prepare?: (member: MemberProcess) => Promise<void>,
  ): Promise<MemberProcess> {
    const defaults = { host: '127.0.0.1', port: 0, seeds: this.members.map(({ address }) => address) }
    const member = new MemberProcess(name, version, { ...defaults, ...this.#options, ...options })
    this.members = [...this.members, member]
    await prepare?.(member)
    Object.assign(
      member,
      await member.run(async ({ cluster }) => {
        await cluster.start()
        return { address: cluster.self.address, port: cluster.self.port }
      }),
    )
    await this.converged()
    return member
  }

  /** Ends a member, and waits until the others have removed it. */
  async stop(member: MemberProcess, how: 'leave' | 'kill' = 'leave'): Promise<void> {
    if (how === 'leave') await member.run(({ cluster }) => cluster.leave())
    await member.kill()
    this.members = this.members.filter((other) => other !== member)
    await this.converged()
  }

  /** Runs a function in every process; see {@link MemberProcess.run}. */
  runAll<Args extends unknown[], Result>(task: (context: Context, ...args: Args) => Result, ...args: Args) {
    return Promise.all(this.members.map((member) => member.run(task, ...args)))
  }

  /** Waits until every member lists exactly the running instances, with their current metadata. */
  async converged(): Promise<void> {
    const selves = await this.runAll(({ cluster: { self } }) =>
      JSON.stringify([self.name, self.address, self.metadata]),
    )
    await this.runAll(async ({ cluster }, expected) => {
      await cluster.waitFor(
        (members) => {
          const listed = members.map(({ name, address, metadata }) => JSON.stringify([name, address, metadata]))
          return listed.toSorted().join() === expected
        },
        { timeoutMs: 60_000 },
      )
    }, selves.toSorted().join())
  }
}
