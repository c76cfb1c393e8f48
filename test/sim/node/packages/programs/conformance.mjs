// Compares the simulator's module loader with Node's on every installed file and package.
import 'rollcall/sim/node'
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { compileFunction, SourceTextModule } from 'node:vm'
import { Simulation } from 'rollcall/sim'

// The package has this module only inside a bundle, so the argument names the one of the repository's build.
const { compileCommonJs, compileModule } = await import(process.argv[2])

function attempt(compile) {
  try {
    return compile()
  } catch {
    return undefined
  }
}

const paths = readdirSync('node_modules', { recursive: true }).map((path) => join('node_modules', path))
const files = paths.filter((path) => /\.[cm]?js$/.test(path) && statSync(path).isFile())
for (const path of files) {
  const source = readFileSync(path, 'utf8')
  const file = { text: source, filename: path, origin: 'file' }
  if (attempt(() => compileFunction(source))) compileCommonJs(file)
  else {
    const expected = attempt(() => new SourceTextModule(source).moduleRequests.map(({ specifier }) => specifier))
    if (expected)
      assert.deepEqual(new Set(compileModule(file).requests.map(({ specifier }) => specifier)), new Set(expected), path)
  }
}

const names = Object.keys(JSON.parse(readFileSync('package.json', 'utf8')).dependencies)
writeFileSync(
  'names.mjs',
  'for (const name of process.argv.slice(2)) console.log(Object.keys(await import(name)).join())',
)
const sim = new Simulation({ seed: 1, members: 1, program: () => ({ entry: 'names.mjs', argv: names }) })
await sim.run(2000)
const lines = sim.process('m0').stdout.split('\n')
await sim[Symbol.asyncDispose]()

// For CommonJS the simulator exports every property, and Node only those that it finds in the source.
for (const [index, name] of names.entries()) {
  const real = await import(name)
  const simulated = lines[index].split(',')
  const missing = Object.keys(real).filter(
    (key) => !simulated.includes(key) && real[key] !== undefined && key !== '__esModule',
  )
  const extra = simulated.filter((key) => !(key in real) && !(key in Object(real.default)))
  assert.deepEqual({ name, missing, extra }, { name, missing: [], extra: [] })
}
process.stdout.write(`  ${files.length} files compile and ${names.length} packages export as on Node`)
