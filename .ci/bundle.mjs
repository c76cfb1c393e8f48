// The build's second step, on the compiler's output. Node spends most of an import on finding and linking modules, so all that
// `import 'rollcall'` loads is merged into one chunk. Each merged file is replaced by re-exports from that chunk, so the
// simulator, the commands and the adapter share the library's one copy of each class, whichever path they import.
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { brotliCompressSync } from 'node:zlib'
import { rolldown } from 'rolldown'

const BUILT = resolve('dist/src')
const INDEX = join(BUILT, 'index.js')
const THREAD_MAIN = join(BUILT, 'net/thread/rollcall-thread.js')
const THREAD_ENTRY = join(BUILT, 'net/thread/entry.js')

const COMMON = { platform: 'node', tsconfig: false, transform: { target: 'node20' } }

await embedThread()
await mergeLibrary()

/** Replaces the thread's path with its code: bundlers and file tracers carry a string without configuration. */
async function embedThread() {
  // The thread imports this module too, but starts no thread.
  writeFileSync(THREAD_ENTRY, entryModule(''))
  const build = await rolldown({ ...COMMON, input: THREAD_MAIN })
  // Names are kept for stack traces.
  const minify = { compress: false, mangle: false }
  const [{ code, moduleIds }] = (await build.generate({ format: 'cjs', minify, comments: false })).output
  await build.close()
  // Runtimes and flags decide whether evaluated code is a script or a module, so it relies on neither.
  const script = `((require) => {'use strict';${code}\n})((id) => process.getBuiltinModule(id))`
  writeFileSync(THREAD_ENTRY, licenceNotices(moduleIds) + entryModule(script))
  rmSync(`${THREAD_ENTRY}.map`)
}

/**
 * Compressed, because every import parses this module and few start a thread.
 * @param {string} script
 */
function entryModule(script) {
  const packed = brotliCompressSync(script).toString('base64')
  return `import { brotliDecompressSync } from 'node:zlib'
export const threadEntry = () => brotliDecompressSync(Buffer.from('${packed}', 'base64')).toString()
`
}

/**
 * One wide character would make V8 store the whole source with two bytes for each. They occur only in strings and comments.
 * @param {string} code
 */
function ascii(code) {
  return code.replace(/[^\0-~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

/** @param {string[]} paths */
function licenceNotices(paths) {
  const matches = paths.map((path) => /^.*node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+)/.exec(path))
  const packages = new Map(matches.filter((match) => match !== null).map(([folder, name]) => [name, folder]))
  return [...packages]
    .map(([name, folder]) => `/*! Contains ${name}:\n\n${readFileSync(join(folder, 'LICENSE'), 'utf8')}*/\n`)
    .join('')
}

async function mergeLibrary() {
  /** @type {Set<string>} */
  const paths = new Set()
  const options = {
    ...COMMON,
    external: [/^(?:msgpackr|eventemitter3)(?:\/|$)/, THREAD_ENTRY],
    plugins: [{ name: 'compiled', load: (path) => (paths.add(path), withSourceMap(path)) }],
  }
  // The first pass only finds the modules.
  const scan = await rolldown({ ...options, input: INDEX })
  await scan.generate()
  await scan.close()

  const entries = [INDEX, ...[...paths].toSorted()].map((path) => [relative(BUILT, path).replace(/\.js$/, ''), path])
  const build = await rolldown({ ...options, input: Object.fromEntries(entries), preserveEntrySignatures: 'strict' })
  const { output } = await build.generate({
    dir: BUILT,
    chunkFileNames: '[name].js',
    codeSplitting: { groups: [{ name: 'library' }] },
    minifyInternalExports: false,
    comments: { jsdoc: false },
    sourcemap: true,
    sourcemapExcludeSources: true,
  })
  await build.close()

  for (const path of paths) rmSync(`${path}.map`)
  const { exports: publicNames } = output.find(({ fileName }) => fileName === 'index.js')
  for (const { fileName, code, source } of output)
    writeFileSync(
      join(BUILT, fileName),
      code === undefined ? source : ascii(withFewExports(fileName, code, publicNames)),
    )
}

/**
 * V8 searches a module's exports one by one whenever it compiles a function. So the chunk exports only the public names, and
 * one object from which the other modules take theirs. That copies the values, so no module may export a `let`.
 * @param {string} fileName
 * @param {string} code
 * @param {string[]} publicNames
 */
function withFewExports(fileName, code, publicNames) {
  if (fileName === 'index.js') return code
  if (fileName === 'library.js')
    return code.replace(/^export \{(.*)\};$/m, (_, names) => {
      const fields = names.replace(/([\w$]+) as ([\w$]+)/g, '$2: $1')
      return `export const internals = {${fields}}; export { ${publicNames.join(', ')} };`
    })
  return code.replace(
    /^export \{(.*)\} from (".*library\.js");$/m,
    (_, names, path) =>
      `import { internals } from ${path};\nexport const {${names.replaceAll(' as ', ': ')}} = internals;`,
  )
}

/** @param {string} path */
function withSourceMap(path) {
  return { code: readFileSync(path, 'utf8'), map: readFileSync(`${path}.map`, 'utf8'), moduleSideEffects: true }
}
