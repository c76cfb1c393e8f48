/**
 * Counts the work of one ordinary member among 24, and prints it as JSON: `node dist/test/programs/cost/main.js`.
 *
 * A member's CPU time follows the number of different functions that run after each wake-up, since no cache holds them after a
 * sleep. Unlike a time, that count has no noise. The member gets its own copy of the package, so that its peers do not count.
 * `--names` lists the functions instead, to compare two builds.
 */
import { cpSync, mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import * as peerLibrary from '../../../src/index.ts'
import { ordinaryOptions, podName } from '../../ordinary.ts'
import { FunctionCounter } from './coverage.ts'
import { World } from './world.ts'

const ROOT = fileURLToPath(new URL('../../../..', import.meta.url))
const PACKAGE = ['package.json', 'dist/src', 'node_modules/msgpackr', 'node_modules/eventemitter3']

const HOSTS = Array.from({ length: 24 }, (_, index) => `10.0.0.${index + 1}`)
const SUBJECT = HOSTS.at(-1) as string
const IDLE_SECONDS = 10

const copy = realpathSync(mkdtempSync(join(tmpdir(), 'rollcall-work-')))
process.on('exit', () => rmSync(copy, { recursive: true }))
for (const path of PACKAGE) cpSync(join(ROOT, path), join(copy, path), { recursive: true, dereference: true })

const world = new World()
world.install()
const counter = new FunctionCounter(pathToFileURL(copy).href)
const subjectLibrary = (await import(pathToFileURL(join(copy, 'dist/src/index.js')).href)) as typeof peerLibrary

async function start({ Cluster }: typeof peerLibrary, host: string): Promise<peerLibrary.Cluster> {
  const index = HOSTS.indexOf(host)
  const name = podName(index)
  let started: peerLibrary.Cluster | undefined
  const create = (): void => {
    const cluster = new Cluster({ ...ordinaryOptions(name), name, host, seeds: HOSTS.slice(0, Math.min(2, index)) })
    void cluster
      .on('warning', () => {})
      .start()
      .then(() => (started = cluster))
  }
  world.after(0, create, host)
  await world.run(10_000, () => started !== undefined)
  if (started === undefined) throw new Error(`${name} has not started`)
  return started
}

/** The functions of each of the subject's turns, and the datagrams that it has sent and received. */
async function observe(ms: number): Promise<{ readonly names: readonly string[]; readonly datagrams: number }> {
  const seen = { names: [] as string[], datagrams: 0 }
  counter.take()
  world.onDatagram = (host) => {
    if (host === SUBJECT) seen.datagrams++
  }
  world.onTurnEnd = (host) => {
    if (host === SUBJECT) seen.names.push(...counter.take())
  }
  await world.run(ms)
  world.onDatagram = world.onTurnEnd = () => {}
  return seen
}

function checkSize(cluster: peerLibrary.Cluster, size: number): void {
  if (cluster.members().length !== size) throw new Error(`${cluster.members().length} members are listed, not ${size}`)
}

for (const host of HOSTS.slice(0, -1)) {
  await start(peerLibrary, host)
  await world.run(150)
}
counter.take()
const subject = await start(subjectLibrary, SUBJECT)
const compiled = counter.take()

await world.run(30_000)
checkSize(subject, HOSTS.length)
const idle = await observe(1000 * IDLE_SECONDS)

world.reaches = (from, to) => HOSTS.indexOf(from) % 2 === HOSTS.indexOf(to) % 2
const split = await observe(15_000)
checkSize(subject, HOSTS.length / 2)

const counts = {
  start: compiled.length,
  idleSecond: Math.round(idle.names.length / IDLE_SECONDS),
  splitDatagram: Math.round(split.names.length / split.datagrams),
}
const names = { start: compiled, idleSecond: idle.names, splitDatagram: split.names }
console.log(JSON.stringify(process.argv.includes('--names') ? names : counts, undefined, 2))
