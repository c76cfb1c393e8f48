/** What the compatibility tests share. builds.ts is separate because scripts use it outside the test runner. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll } from 'vitest'

export * from './builds.ts'

/** Ends a test that hangs. It is far above any expected duration, so that a busy machine fails nothing. */
export const LIMIT = { timeout: 180_000 }

/** A folder that is removed after the enclosing suite. */
export function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-compatibility-'))
  afterAll(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}
