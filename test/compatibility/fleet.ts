import { expect } from 'vitest'
import { Fleet as BuildFleet } from '../processes/fleet.ts'
import type { MemberOptions, MemberProcess } from '../processes/member-process.ts'
import { type Release, rootOf, since, type Version } from './releases.ts'

export type { MemberProcess }

/** Whether a member of a roll has the thread. Two of three do, so pairs with and without it meet in each version. */
export function hasThread(release: Release, name: string): boolean {
  return since('0.4').includes(release) && name !== 'a'
}

interface Roll {
  /** Starts a successor. It has the same name and port, so peers must discard what they knew about its predecessor. */
  readonly start: (name: string, version: Version, port: number) => Promise<unknown>
  /** Runs before a member leaves. */
  readonly drain?: (member: MemberProcess) => Promise<unknown>
  /** One round of traffic. It repeats among the other members throughout a restart, and then runs among all. */
  readonly exchange: (members: readonly MemberProcess[]) => Promise<unknown>
  /** Runs after each restart. */
  readonly check: () => Promise<unknown>
}

/** A fleet whose members are given by version. */
export class Fleet extends BuildFleet {
  override start(
    name: string,
    version: Version,
    options?: MemberOptions,
    prepare?: (member: MemberProcess) => Promise<void>,
  ) {
    return super.start(name, rootOf(version), options, prepare)
  }

  /** Upgrades the members to this build one at a time, and rolls them back in the same order. None may count as failed. */
  async upgradeAndRollBack(release: Release, { start, drain, exchange, check }: Roll): Promise<void> {
    for (const version of ['current', release] as const) {
      for (const member of this.members) {
        const others = this.members.filter((other) => other !== member)
        const done = new AbortController()
        const restart = async () => {
          await drain?.(member)
          await this.stop(member)
          await start(member.name, version, member.port)
        }
        const traffic = async () => {
          while (!done.signal.aborted) await exchange(others)
        }
        await Promise.all([restart().finally(() => done.abort()), traffic()])
        await exchange(this.members)
        await check()
        await this.expectNoFailures()
      }
    }
  }

  async expectNoFailures(): Promise<void> {
    const removals = await this.runAll(({ leaves }) => leaves)
    expect(removals.flat().filter(({ reason }) => reason !== 'left')).toEqual([])
  }
}
