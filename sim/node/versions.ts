/** The simulator replaces private parts of Node, which any major version may change. */
import { warnOnce } from '../service/guard/warn.ts'

const TESTED_MAJORS: readonly number[] = [20, 22, 24, 26]

/** For the remedy in a message. */
export const TESTED_VERSIONS: string = `Node ${TESTED_MAJORS.slice(0, -1).join(', ')} or ${TESTED_MAJORS.at(-1)}`

/** Called as a process starts, since a search merges only those warnings of its workers that come from runs. */
export function warnOfUntestedNode(): void {
  const major = Number.parseInt(process.versions.node, 10)
  if (TESTED_MAJORS.includes(major)) return
  warnOnce(
    'an untested version of Node',
    `rollcall/sim/node is not tested on Node ${major}. It relies on Node's internals, so a host may behave differently ` +
      `from a real process. Use ${TESTED_VERSIONS}, or upgrade rollcall.`,
  )
}
