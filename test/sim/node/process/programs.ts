import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll } from 'vitest'
import { ROOT } from '../../../repository.ts'

/** Returns a function that saves source text as an entry file, in a folder where `rollcall` is installed. */
export function entryFiles() {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-programs-'))
  mkdirSync(join(folder, 'node_modules'))
  symlinkSync(ROOT, join(folder, 'node_modules/rollcall'), 'junction')
  afterAll(() => rmSync(folder, { recursive: true }))
  let count = 0
  return (source: string) => {
    const path = join(folder, `${count++}.mjs`)
    writeFileSync(path, source)
    return path
  }
}
