// Keeps out of the package the built modules that have no code of their own and that nothing imports: those that only re-export from a
// chunk, and those that only had types. They stay in dist/, where the tests and their programs import them.
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { posix } from 'node:path'

const FOLDERS = ['dist/src', 'dist/sim']
const RELATIVE_IMPORT = /\b(?:from |import |import\(|require\()['"](\.[^'"]+\.js)['"]/g

const modules = FOLDERS.flatMap((folder) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .map((name) => posix.join(folder, name.replaceAll('\\', '/')))
    .filter((path) => path.endsWith('.js')),
)
const { exports, bin } = JSON.parse(readFileSync('package.json', 'utf8'))
// Workers and the servers of backends are started by their paths, so every module with code counts as an entry.
const reached = new Set([...targetsOf([exports, bin]), ...modules.filter(hasCode)])
for (const path of reached) {
  if (!modules.includes(path)) continue
  for (const [, specifier] of readFileSync(path, 'utf8').matchAll(RELATIVE_IMPORT))
    reached.add(posix.join(posix.dirname(path), specifier))
}

for (const folder of FOLDERS) {
  const unused = modules.filter((path) => path.startsWith(`${folder}/`) && !reached.has(path))
  const lines = unused.flatMap((path) => [path, `${path}.map`].filter((file) => existsSync(file)))
  writeFileSync(`${folder}/.npmignore`, lines.map((path) => `${path.slice(folder.length)}\n`).join(''))
}

/**
 * bundle.mjs deletes the source map of each module that it merges.
 * @param {string} path
 */
function hasCode(path) {
  return existsSync(`${path}.map`) && !readFileSync(path, 'utf8').startsWith('export {};')
}

/**
 * @param {string | object} target
 * @returns {string[]}
 */
function targetsOf(target) {
  return typeof target === 'string' ? [posix.normalize(target)] : Object.values(target).flatMap(targetsOf)
}
