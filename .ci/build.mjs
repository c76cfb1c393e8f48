// `npm run build`: the package, the examples and the test programs. With `--package`, only the first.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { build } from 'rolldown'
import { writeRequireEntries } from './commonjs.mjs'
import { writeDeclarations } from './declarations.mjs'
import { INTERNALS, PACKAGE, programs } from './rolldown.config.mjs'

rmSync('dist', { recursive: true, force: true })
mkdirSync('dist')
// Tests compare its time with that of the sources.
writeFileSync('dist/began', '')

await Promise.all([writeDeclarations(), build(PACKAGE)])
writeRequireEntries()

if (!process.argv.includes('--package')) {
  await build(programs())
  // The simulator finds its version, and recognises its own files, by the package that they are in.
  const { name, version, type } = JSON.parse(readFileSync('package.json', 'utf8'))
  const exports = { './package.json': './package.json' }
  writeFileSync(`dist/${INTERNALS}/package.json`, JSON.stringify({ name, version, type, exports }))
}
