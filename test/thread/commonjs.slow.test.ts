import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { ROOT } from '../repository.ts'

it('The built library has no import.meta, which is a syntax error once Babel or ts-jest has made it CommonJS', () => {
  const source = join(ROOT, 'dist/src')
  const files = readdirSync(source, { recursive: true, encoding: 'utf8' }).filter((file) =>
    /^(?!cli).*\.js$/.test(file),
  )
  expect(files).toContain('library.js')
  expect(files.filter((file) => /(?<!`)import\.meta/.test(readFileSync(join(source, file), 'utf8')))).toEqual([])
})
