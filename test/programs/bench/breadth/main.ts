/**
 * Times every feature beside the peer that a user would choose: `npm run bench -- breadth`. It needs `redis-server` and `openssl`.
 *
 * --seed N        The seed of the inputs. Default: a random one, which is printed.
 * --only A,B      Only these sections.
 * --runs N        Runs each section so many times, and prints the medians. Default: 1.
 *
 * A figure is the CPU time of all processes that take part, Redis included. Each section runs in a process of its own,
 * so that none is warmed up by another.
 */
import assert from 'node:assert/strict'
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { launchNode } from '../../../processes/launch.ts'
import { createCertificate, installPackages, startRedis, versionOf } from '../peers.ts'
import { positiveInteger } from '../program.ts'
import type { Setup } from './ends.ts'
import { printResults, printResultsHeader, type Result } from './results.ts'
import { SECTIONS } from './sections.ts'

const PACKAGES = {
  '@socket.io/redis-adapter': '8.3.0',
  hashring: '3.2.0',
  ioredis: '6.2.0',
  'prom-client': '15.1.3',
  'socket.io': '4.8.4',
  'socket.io-adapter': '2.5.9',
  'socket.io-client': '4.8.4',
}
/** It only catches a hang. */
const SECTION_LIMIT_MS = 900_000

const { values } = parseArgs({
  options: { seed: { type: 'string' }, only: { type: 'string' }, runs: { type: 'string', default: '1' } },
})
const { seed: given, only } = values
const runs = positiveInteger('runs', values.runs)
const seed = given === undefined ? randomInt(1, 2 ** 30) : positiveInteger('seed', given)
const sections = only?.split(',') ?? Object.keys(SECTIONS)
for (const name of sections)
  assert(Object.hasOwn(SECTIONS, name), `--only takes ${Object.keys(SECTIONS).join(', ')}; got "${name}"`)

console.log(`Seed ${seed}, Node ${process.version}, Redis ${versionOf('redis-server')}\n`)
const folder = installPackages(PACKAGES)
createCertificate(folder)
const [redisPort, redisTlsPort] = [await startRedis(folder), await startRedis(folder, { tls: true })]
const setup: Setup = { seed, folder, redisPort, redisTlsPort }

async function runSection(name: string): Promise<Result[]> {
  const results: Result[] = []
  const child = launchNode(fileURLToPath(new URL('process.js', import.meta.url)), [JSON.stringify(setup), name])
  const limit = setTimeout(() => child.kill(), SECTION_LIMIT_MS)
  child.on('message', (result: Result | null) => result && results.push(result))
  const [status] = await once(child, 'close')
  clearTimeout(limit)
  if (status === 0) return results
  console.log(`The section ${name} failed.`)
  process.exitCode = 1
  return []
}

printResultsHeader()
for (const name of sections) {
  const results: Result[] = []
  for (let run = 0; run < runs; run++) results.push(...(await runSection(name)))
  printResults(results)
}
console.log(`\n${Math.round(process.uptime())} s`)
process.exit()
