import { posix } from 'node:path'
import { expect, it } from 'vitest'
import { read } from '../../repository.ts'

it('The built library has no import.meta, which is a syntax error once Babel or ts-jest has made it CommonJS', () => {
  const entries = Object.values(JSON.parse(read('package.json')).exports).map((entry) => entry.default ?? entry)
  const files = new Set(entries.map(posix.normalize).filter((file) => file.startsWith('dist/src/')))
  for (const file of files)
    for (const [, path] of read(file).matchAll(/^(?:import|export) .*"(\.[^"]+)";$/gm))
      files.add(posix.join(posix.dirname(file), path))
  expect(files).toContain('dist/src/library.js')
  expect([...files].filter((file) => /(?<!`)import\.meta/.test(read(file)))).toEqual([])
})
