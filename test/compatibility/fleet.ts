import { Fleet as BuildFleet } from '../processes/fleet.ts'
import type { MemberOptions, MemberProcess } from '../processes/member-process.ts'
import { rootOf, type Version } from './releases.ts'

export type { MemberProcess }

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
}
