// All that rolldown builds. Paths are relative to the repository, and each file in dist/ has the path of its source.
import { globSync, readFileSync } from 'node:fs'
import { dirname, join, posix, relative, resolve, sep } from 'node:path'
import { brotliCompressSync } from 'node:zlib'
import { rolldown } from 'rolldown'
import { lineMaps } from './line-maps.mjs'
import { pageScript } from './page-script.mjs'

/** What `exports` in package.json offers. */
export const LIBRARY_ENTRIES = [
  'src/index',
  'src/features/socket-io/index',
  'src/features/objects/index',
  'src/features/tasks/index',
]
export const SIMULATOR_ENTRIES = ['sim/index', 'sim/node/index', 'sim/backends/index', 'sim/arbitraries']

/** The simulator gives each server of a backend its running copy of this module, which it recognises by the path. */
const BACKEND_CHANNEL = 'sim/service/backend-channel'

/** These need files of their own too. */
const OTHER_ENTRIES = [
  'src/cli/main',
  'sim/cli/main',
  'sim/cli/worker',
  'sim/parallel/property-worker',
  // It finds the other files from its own URL.
  'sim/location',
  // It must run before the chunks are evaluated.
  'sim/node/environment-check',
  BACKEND_CHANNEL,
]

/** They run as simulated programs, with their own state in each process. So they share no chunk with the simulator. */
const SERVERS = [
  'sim/backends/postgres/server/main',
  'sim/backends/postgres/server/initdb',
  'sim/backends/postgres/server/preparing',
  'sim/backends/redis/server/main',
]

/** Test programs get a copy of the library's and the simulator's modules here, since a chunk does not export them. */
export const INTERNALS = 'test/rollcall'

const COMMON = {
  platform: 'node',
  tsconfig: false,
  // Without `using`, so that an older Node can parse the package, and is told which version it needs.
  transform: { target: 'es2025' },
  external: (id, _importer, isResolved) => !isResolved && !/^(?:\.|@oxc-project\/runtime\/)/.test(id),
  makeAbsoluteExternalsRelative: false,
  preserveEntrySignatures: 'strict',
  checks: { bundlerTimings: false },
  experimental: { attachDebugInfo: 'none' },
}

const OUTPUT = {
  dir: 'dist',
  // The package has the sources. One wide character would make V8 store a whole file with two bytes for each.
  comments: { legal: true, annotation: true, jsdoc: false },
  charset: 'ascii',
  // Users see the simulator's classes, such as `Timeout`, under the names that Node gives its own.
  keepNames: true,
  minifyInternalExports: false,
  sourcemap: true,
  sourcemapExcludeSources: true,
}

/** The file of an entry, whether given as `src/index` or `src/index.ts`. */
const sourceOf = (name) => resolve(name.replace(/(?:\.ts)?$/, '.ts'))
const nameOf = (id) => relative('.', id).replaceAll(sep, '/').replace(/\.ts$/, '')
const inputOf = (names) => Object.fromEntries(names.map((name) => [name, sourceOf(name)]))

/** The code that replaces a module. Bundlers and file tracers carry a string without configuration, and rewrite none. */
const EMBEDDED = new Map([
  [sourceOf('src/net/thread/entry'), threadModule],
  [sourceOf('sim/report/script'), async () => `export const PAGE_SCRIPT = ${JSON.stringify(await pageScript())}`],
])

/** @type {Map<string, Promise<string>>} */
const embedded = new Map()

/** @type {import('rolldown').Plugin} */
const sources = {
  name: 'sources',
  // `sideEffects` in package.json is about the built files.
  load: {
    filter: { id: /\.ts$/ },
    handler: async (id) => ({
      code: EMBEDDED.has(id) ? await embedded.getOrInsertComputed(id, EMBEDDED.get(id)) : readFileSync(id, 'utf8'),
      moduleSideEffects: true,
    }),
  },
}

/**
 * Leaves the imports of these entries to their built files.
 * @param {string[]} names
 * @param {(importer: string) => string | undefined} fileOf The file that gets a module's code, or undefined to bundle its imports.
 * @returns {import('rolldown').Plugin}
 */
function built(names, fileOf, ending = '.js') {
  const resolveId = (id, importer) => {
    const file = importer && id.startsWith('.') ? fileOf(nameOf(importer)) : undefined
    const name = file && nameOf(resolve(dirname(importer), id))
    return names.includes(name) ? { id: posix.relative(posix.dirname(file), name) + ending, external: true } : null
  }
  return { name: 'built', resolveId }
}

/** @type {import('rolldown').BuildOptions[]} */
export const PACKAGE = [
  {
    ...COMMON,
    input: inputOf([...LIBRARY_ENTRIES, ...SIMULATOR_ENTRIES, ...OTHER_ENTRIES]),
    plugins: [sources, lineMaps],
    output: {
      ...OUTPUT,
      // Node spends most of an import on finding and linking files, so all that `rollcall` loads is in one.
      codeSplitting: { groups: [{ name: 'library', test: (id) => id === sourceOf('src/index') }] },
      // A deployment may copy only dist/src.
      chunkFileNames: ({ facadeModuleId, moduleIds }) =>
        [facadeModuleId, ...moduleIds].some((id) => id && nameOf(id).startsWith('sim/'))
          ? 'sim/[name].js'
          : 'src/[name].js',
    },
  },
  ...SERVERS.map((name) => ({
    ...COMMON,
    input: inputOf([name]),
    plugins: [built([BACKEND_CHANNEL], () => name), sources, lineMaps],
    output: OUTPUT,
  })),
  // For loaders that cannot require an ES module, such as Jest's. Its jsdom environment lacks these two globals, and
  // resolves `msgpackr/pack` to an ES module.
  ...LIBRARY_ENTRIES.map((name) => ({
    ...COMMON,
    input: inputOf([name]),
    transform: {
      ...COMMON.transform,
      inject: { TextEncoder: ['node:util', 'TextEncoder'], TextDecoder: ['node:util', 'TextDecoder'] },
    },
    plugins: [built(['src/index'], () => name, '.entry.cjs'), sources],
    output: {
      ...OUTPUT,
      format: 'cjs',
      strict: true,
      entryFileNames: '[name].copy.cjs',
      paths: { 'msgpackr/pack': 'msgpackr/index-no-eval' },
      sourcemap: false,
    },
  })),
]

/**
 * The examples and the test programs, file by file. They get the package's entry points from its build.
 * @returns {import('rolldown').BuildOptions}
 */
export function programs() {
  const exclude = ['**/node_modules', '**/*.{test,config,d}.ts']
  const names = globSync('{examples,test}/**/*.ts', { exclude }).map((path) => nameOf(resolve(path)))
  const internals = globSync('{src,sim}/**/*.ts', { exclude: ['sim/report/page'] }).map((path) => nameOf(resolve(path)))
  const ifTest = (name) => (name.startsWith('test/') ? name : undefined)
  return {
    ...COMMON,
    input: [...names, ...internals].map(sourceOf),
    // A helper for `using` would keep an example from running in another folder.
    transform: { target: 'node26' },
    plugins: [built([...LIBRARY_ENTRIES, ...SIMULATOR_ENTRIES], ifTest), sources, lineMaps],
    output: {
      ...OUTPUT,
      keepNames: false,
      preserveModules: true,
      preserveModulesRoot: '.',
      entryFileNames: ({ name }) => (/^(?:examples|test)\//.test(name) ? '[name].js' : `${INTERNALS}/[name].js`),
    },
  }
}

/** Holds the protocol thread's whole code. It is compressed, because every import parses it and few start a thread. */
async function threadModule() {
  // The thread imports this module too, but starts no thread.
  const stub = { name: 'stub', load: (id) => (EMBEDDED.has(id) ? 'export const threadEntry = () => ""' : null) }
  const input = sourceOf('src/api/rollcall-thread')
  await using build = await rolldown({ ...COMMON, input, external: [], plugins: [stub, sources] })
  // Names are kept for stack traces.
  const minify = { compress: { keepNames: { function: true, class: true } }, mangle: false }
  const [{ code, moduleIds }] = (await build.generate({ format: 'cjs', minify, comments: false })).output
  // Runtimes and flags decide whether evaluated code is a script or a module, so it relies on neither.
  const script = `((require) => {'use strict';${code}\n})((id) => process.getBuiltinModule(id))`
  const packed = brotliCompressSync(script).toString('base64')
  return `import { brotliDecompressSync } from 'node:zlib'
${licenceNotices(moduleIds)}
export const threadEntry = () => brotliDecompressSync(Buffer.from('${packed}', 'base64')).toString()
`
}

/** @param {string[]} paths */
function licenceNotices(paths) {
  const matches = paths.map((path) => /^.*node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+)/.exec(path))
  const packages = new Map(matches.filter((match) => match !== null).map(([folder, name]) => [name, folder]))
  return [...packages]
    .map(([name, folder]) => `/*! Contains ${name}:\n\n${readFileSync(join(folder, 'LICENSE'), 'utf8')}*/`)
    .join('\n')
}
