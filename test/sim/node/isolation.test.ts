import childProcess from 'node:child_process'
import crypto from 'node:crypto'
import fs from 'node:fs'
import inspector from 'node:inspector'
import { createRequire } from 'node:module'
import os from 'node:os'
import { join } from 'node:path'
import v8 from 'node:v8'
import workerThreads from 'node:worker_threads'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { answerNode } from '../../../sim/service/node.ts'
import { answersNode, hosts } from './hosts.ts'

const folder = fs.mkdtempSync(join(os.tmpdir(), 'rollcall-isolation-'))
const [fresh, kept] = [join(folder, 'fresh'), join(folder, 'kept')]
const descriptor = fs.openSync(kept, 'w')
fs.writeSync(descriptor, 'kept')
afterAll(() => {
  fs.closeSync(descriptor)
  fs.rmSync(folder, { recursive: true })
})

type Case = [name: string, use: () => unknown]

const SCRIPT = `require('fs').writeFileSync(${JSON.stringify(fresh)}, '')`
const { spawnSync, spawn } = childProcess
const SPAWNS: Case[] = [
  ['execFileSync', () => childProcess.execFileSync(process.execPath, ['-e', SCRIPT])],
  ['an early reference to spawnSync', () => spawnSync(process.execPath, ['-e', SCRIPT])],
  ['an early reference to spawn', () => spawn(process.execPath, ['-e', SCRIPT])],
  ['Worker', () => new workerThreads.Worker(SCRIPT, { eval: true })],
]

const database = (path: string) => new (createRequire(import.meta.url)('node:sqlite').DatabaseSync)(path)
const DATABASES: Case[] = [
  ['a database file', () => database(fresh)],
  ['VACUUM INTO', () => database(':memory:').exec(`CREATE TABLE t (a); VACUUM INTO '${fresh}'`)],
]

async function expectRefused(_: string, use: () => unknown) {
  let returned = false
  const sim = hosts({
    a: async () => {
      await use()
      returned = true
    },
  })
  await expect(sim.run(10)).rejects.toMatchObject({ code: 'SIMULATION_OUTSIDE' })
  expect([returned, fs.readdirSync(folder), fs.readFileSync(kept, 'utf8')]).toEqual([false, ['kept'], 'kept'])
}

describe('Without rollcall/sim/node', () => {
  // Test files share a process, and a command that loads a service leaves it installed.
  beforeAll(() => answerNode(undefined))

  it.each<Case>([...SPAWNS, ['Web Crypto', () => crypto.subtle.digest('SHA-1', new Uint8Array(1))]])(
    '%s is refused',
    expectRefused,
  )
})

describe('With rollcall/sim/node', () => {
  answersNode()

  it.each<Case>([
    ...SPAWNS,
    ...DATABASES,
    ['a heap snapshot', () => v8.writeHeapSnapshot(fresh)],
    ['a diagnostic report', () => process.report.writeReport(fresh)],
    ['a report setting', () => (process.report.directory = folder)],
    ['a write to a real descriptor', () => fs.writeSync(descriptor, 'more')],
    ['writeFile on a real descriptor', () => fs.writeFileSync(descriptor, 'more')],
    ['a read that truncates', () => fs.readFileSync(kept, { flag: 'w+', encoding: 'utf8' })],
    ['a rename to the simulated disk', () => fs.promises.rename(kept, '/data/kept')],
    ['umask', () => process.umask(0o022)],
    ['the inspector', () => new inspector.Session().connect()],
  ])('%s is refused before it has an effect', expectRefused)

  it('code that runs after its host has ended cannot write either', async () => {
    let refusal: unknown
    const write = () =>
      void Promise.resolve()
        .then(() => fs.writeFileSync(fresh, ''))
        .catch((error) => (refusal = error))
    await using sim = new Simulation({
      seed: 1,
      members: 1,
      service: ({ signal }) => signal.addEventListener('abort', write),
    })
    await sim.run(10)
    sim.crash('m0')
    await sim.run(10)
    expect([String(refusal), fs.existsSync(fresh)]).toEqual(['Error: a real file cannot be simulated', false])
  })

  it('a program prints through its descriptors, and lives until its pending operations are done', async () => {
    await using sim = new Simulation({
      seed: 1,
      members: 1,
      program: () => ({ entry: new URL('./printing-program.mjs', import.meta.url) }),
    })
    await sim.run(1000)
    expect(sim.process('m0')).toMatchObject({ running: false, exitCode: 0, stdout: 'thé 32 67108864', stderr: 'warn' })
  })

  it('a host sees its own machine, the same in every run', async () => {
    const observe = async () => {
      await using sim = hosts({ a: () => {}, b: () => {} })
      await sim.run(10)
      return await sim.call('b', () => ({
        address: os.networkInterfaces()['eth0']?.[0]?.address,
        machine: [os.freemem(), Number(os.freemem), os.loadavg(), os.cpus(), os.uptime()],
        usage: [process.memoryUsage(), process.memoryUsage.rss(), process.cpuUsage(), process.resourceUsage()],
        heap: [v8.getHeapStatistics(), v8.getHeapSpaceStatistics()],
        status: fs.readFileSync('/proc/self/status', 'utf8'),
        hasLoad: fs.existsSync('/proc/loadavg'),
      }))
    }
    const first = await observe()
    expect(first).toMatchObject({
      address: '10.0.0.2',
      status: expect.stringContaining('VmRSS:\t65536 kB'),
      hasLoad: false,
    })
    expect(await observe()).toEqual(first)
  })
})
