/** Real processes in one cluster, for tests. */
import { onTestFinished } from 'vitest'
import { type MemberOptions, MemberProcess } from './member-process.ts'
import type { Context } from './member.ts'

/** Create it inside a test: its processes are killed when that test ends. */
export class Fleet {
  members: readonly MemberProcess[] = []
  readonly #options: MemberOptions

  /** The options apply to every member. */
  constructor(options: MemberOptions = {}) {
    this.#options = options
    onTestFinished(async () => {
      await Promise.all(this.members.map((member) => member.kill()))
    })
  }

  /** Starts a member with the running ones as seeds, and waits until all list each other. `prepare` comes first. */
  async start(
    name: string,
    build: string,
    options: MemberOptions = {},
    prepare?: (member: MemberProcess) => Promise<void>,
  ): Promise<MemberProcess> {
    const seeds = this.members.map(({ address }) => address)
    const member = new MemberProcess(name, build, { seeds, ...this.#options, ...options })
    this.members = [...this.members, member]
    await prepare?.(member)
    await member.start()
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
