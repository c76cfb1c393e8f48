/**
 * Times every feature beside the peer that a user would choose: `npm run bench -- breadth`. It needs `redis-server` and `openssl`.
 *
 * --seed N        The seed of the inputs. Default: a random one, which is printed.
 * --only A,B      Only these sections.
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
import { printHeader } from '../topics/table.ts'
import type { Setup } from './ends.ts'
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
const SECTION_LIMIT_MS = 300_000

const { seed: given, only } = parseArgs({ options: { seed: { type: 'string' }, only: { type: 'string' } } }).values
const seed = given === undefined ? randomInt(1, 2 ** 30) : positiveInteger('seed', given)
const sections = only?.split(',') ?? Object.keys(SECTIONS)
for (const name of sections)
  assert(Object.hasOwn(SECTIONS, name), `--only takes ${Object.keys(SECTIONS).join(', ')}; got "${name}"`)

console.log(`Seed ${seed}, Node ${process.version}, Redis ${versionOf('redis-server')}\n`)
const folder = installPackages(PACKAGES)
createCertificate(folder)
const [redisPort, redisTlsPort] = [await startRedis(folder), await startRedis(folder, { tls: true })]
const setup: Setup = { seed, folder, redisPort, redisTlsPort }
printHeader('Call', 'Peer', 'Peer, µs', 'rollcall, µs', 'Ratio', 'Ratio with `thread`')
for (const name of sections) {
  const child = launchNode(fileURLToPath(new URL('process.js', import.meta.url)), [JSON.stringify(setup), name])
  setTimeout(() => child.kill(), SECTION_LIMIT_MS)
  const [status] = await once(child, 'exit')
  if (status === 0) continue
  console.log(`The section ${name} failed.`)
  process.exitCode = 1
}
console.log(`\n${Math.round(process.uptime())} s`)
process.exit()
