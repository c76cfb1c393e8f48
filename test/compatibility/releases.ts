/** What the compatibility tests share. builds.ts is separate because scripts use it outside the test runner. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll } from 'vitest'
import { IS_FULL } from '../full.ts'
import { LAST_RELEASE, type Release, since } from './builds.ts'

export * from './builds.ts'

/** Ends a test that hangs. It is far above any expected duration, so that a busy machine fails nothing. */
export const LIMIT = { timeout: 180_000 }

/** The releases that tests of an upgrade start from: the oldest that applies, and the last. A full run has all of them. */
export function upgradesSince(first: Release): Release[] {
  return since(first).filter((release) => IS_FULL || release === first || release === LAST_RELEASE)
}

/** A folder that is removed after the enclosing suite. */
export function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-compatibility-'))
  afterAll(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}
