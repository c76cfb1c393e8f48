import { expect } from 'vitest'
import { Fleet as BuildFleet } from '../processes/fleet.ts'
import type { MemberOptions, MemberProcess } from '../processes/member-process.ts'
import { LAST_RELEASE, rootOf, type Version } from './releases.ts'

export type { MemberProcess }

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
  readonly #versions = new Map<string, Version>()

  override start(
    name: string,
    version: Version,
    options?: MemberOptions,
    prepare?: (member: MemberProcess) => Promise<void>,
  ) {
    this.#versions.set(name, version)
    return super.start(name, rootOf(version), options, prepare)
  }

  versionOf({ name }: MemberProcess): Version {
    return this.#versions.get(name)!
  }

  /** Restarts one member at a time, from the last release into this build or the other way. None may count as failed. */
  async restartEachIntoOtherBuild({ start, drain, exchange, check }: Roll): Promise<void> {
    for (const member of this.members) {
      const others = this.members.filter((other) => other !== member)
      const done = new AbortController()
      const restart = async () => {
        await drain?.(member)
        await this.stop(member)
        await start(member.name, this.versionOf(member) === 'current' ? LAST_RELEASE : 'current', member.port)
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

  async expectNoFailures(): Promise<void> {
    const removals = await this.runAll(({ leaves }) => leaves)
    expect(removals.flat().filter(({ reason }) => reason !== 'left')).toEqual([])
  }
}
