/**
 * Plays an ordinary service on several versions of Node: `node dist/test/sim/node/versions.js 20 22 24 26`. On each, a world is the same
 * whenever it is played. Those with `node:http` are the same on all; `fetch` is another one in each version, and sends other bytes.
 * The differential suite runs on each version too.
 */
import { execFileSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { outputOf, versionOf } from '../pinned/node-versions.ts'

const WORLDS = process.env['ROLLCALL_RUNS'] ?? '100'
const MAIN = fileURLToPath(new URL('main.js', import.meta.url))
const DIFFERENTIAL = fileURLToPath(new URL('differential/main.js', import.meta.url))

const hashes = new Set<string>()
for (const version of process.argv.slice(2).map(versionOf)) {
  const { http, fetch } = JSON.parse(await outputOf(version, MAIN, WORLDS)) as { readonly http: string; readonly fetch: string }
  console.log(`Node ${version.wanted}: ${WORLDS} worlds twice, with node:http ${http}, with fetch ${fetch}`)
  hashes.add(http)
  const [file, ...first] = version.program
  execFileSync(file, [...first, DIFFERENTIAL], { stdio: 'inherit' })
}
if (hashes.size !== 1) throw new Error('with node:http all versions must play the same')
