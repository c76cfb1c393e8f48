import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll } from 'vitest'
import { ROOT } from '../../../repository.ts'

/** Returns a function that saves source text as an entry file, inside the package so that it can import `rollcall`. */
export function entryFiles() {
  const folder = mkdtempSync(join(ROOT, 'dist', 'programs-'))
  afterAll(() => rmSync(folder, { recursive: true }))
  let count = 0
  return (source: string) => {
    const path = join(folder, `${count++}.mjs`)
    writeFileSync(path, source)
    return path
  }
}
