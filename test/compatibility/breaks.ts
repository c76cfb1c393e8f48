/**
 * The programs of the last release that this build breaks. Each row applies an upgrade step to a file, and the tests then
 * run the changed program, which must pass. Empty both tables after a release.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export interface Break {
  /** A few words of the upgrade step, exactly as the changelog has them. */
  readonly step: string
  /** A source file of the last release, such as `examples/service.ts` or `test/contract/contract.ts`. */
  readonly file: string
  /** What the step replaces. The file must contain it. A regular expression needs the flag `g` to replace every match. */
  readonly before: string | RegExp
  readonly now: string
}

/** `examples.release.test.ts` type-checks and runs them. */
export const BROKEN_EXAMPLES: readonly Break[] = []

/** `contract.release.test.ts` runs them. */
export const BROKEN_CONTRACT: readonly Break[] = [
  // Its stand-in for a full heap never grows, so it would never use up that share.
  {
    step: '1/64 of that limit',
    file: 'test/contract/delivery.ts',
    before: 'limitBytes: 64 * MIB',
    now: 'limitBytes: 0',
  },
]

/** Edits a copy of the last release's files. */
export function applySteps(root: string, breaks: readonly Break[]): void {
  for (const { file, before, now } of breaks) rewrite(join(root, file), before, now)
}

/** Throws if the file has nothing to replace. */
export function rewrite(file: string, before: string | RegExp, now: string): void {
  const text = readFileSync(file, 'utf8')
  const changed = text.replace(before, now)
  if (changed === text) throw new Error(`${file} does not contain: ${before}`)
  writeFileSync(file, changed)
}
