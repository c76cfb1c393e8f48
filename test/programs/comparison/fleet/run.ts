/** Takes one cluster through the phases. main.ts starts it in namespaces of its own. */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Fleet, SEEDS } from './fleet.ts'
import { measure } from './measure.ts'
import { createNetwork, setCrossLinks, setTrunk, unplug } from './network.ts'
import { linesOf, row } from './report.ts'
import { type Phase, settingsOf } from './settings.ts'
import { startInTurn, timeBareStart } from './start.ts'
import { WINDOW_MS } from './traffic.ts'

const RESTART_GAP_MS = 500
const IDLE_MS = 10_000
const PARTIAL_MS = 90_000

if (process.pid !== 1 || !process.connected) throw new Error('run.js needs its own namespaces: start main.js instead')
process.once('disconnect', () => process.exit(1))

const [system = '', run = '', ...args] = process.argv.slice(2)
const settings = settingsOf(args)
const hosts = [...Array(settings.members).keys()]
const fleet = new Fleet(system, settings)
const isProfiling = settings.profile !== undefined && system !== 'serf'
/** Its member is no seed and lives through every phase. */
const oldHost = settings.members - 1
let restartedHost: number | undefined
let phaseNumber = 0

function victims(count: number): number[] {
  const candidates = fleet.hosts.filter((host) => !SEEDS.includes(host) && host !== oldHost)
  if (candidates.length < count) throw new Error('too few members are left: raise --members or shorten --phases')
  return candidates.slice(0, count)
}

async function saveProfiles(title: string): Promise<void> {
  const stem = join(
    settings.profile ?? '',
    [...(system.match(/\w+/g) ?? []), `run${run}`, phaseNumber++, title].join('-'),
  )
  await fleet.saveProfile(oldHost, { file: `${stem}-old.cpuprofile`, continues: true })
  if (restartedHost === undefined) return
  await fleet.saveProfile(restartedHost, { file: `${stem}-new.cpuprofile`, continues: false })
  restartedHost = undefined
}

async function phase(title: string, act: () => unknown, faultMs = 0): Promise<void> {
  const result = await measure(fleet, settings, title, act, faultMs)
  if (settings.json) console.log(JSON.stringify({ system, run: Number(run), members: settings.members, ...result }))
  else console.log(linesOf(result).join('\n'))
  if (isProfiling) await saveProfiles(title)
  // Later phases would be charged with this one's wrong lists.
  if (result.rightMs === null) process.exit(1)
}

function kill(chosen: readonly number[]): Promise<unknown> {
  return Promise.all(chosen.map((host) => fleet.stop(host, 'SIGKILL')))
}

function vanish(chosen: readonly number[]): Promise<unknown> {
  unplug(chosen)
  return kill(chosen)
}

function restart(chosen: readonly number[]): Promise<unknown> {
  restartedHost = chosen[Math.floor(chosen.length / 2)]
  return Promise.all(
    chosen.map(async (host, turn) => {
      await sleep(turn * RESTART_GAP_MS)
      await fleet.stop(host, 'SIGINT')
      await fleet.start(host, isProfiling && host === restartedHost)
    }),
  )
}

function setSplit(isSplit: boolean): void {
  setTrunk(isSplit ? 'down' : 'up')
  fleet.lists.setSplit(isSplit)
}

async function partitionPartially(): Promise<void> {
  const halves = fleet.hosts.filter((host) => host !== SEEDS[0])
  setCrossLinks(halves, 'down')
  await sleep(PARTIAL_MS)
  setCrossLinks(halves, 'up')
  // A cluster that was idle during the fault must be watched after the repair too.
  await sleep(WINDOW_MS)
}

const RUN: Readonly<Record<Phase, () => Promise<void>>> = {
  idle: () => phase('idle', () => sleep(IDLE_MS)),
  kill: () => phase('kill', () => kill(victims(1))),
  vanish: () => phase('vanish', () => vanish(victims(1))),
  restart: () => phase('restart', () => restart(victims(Math.ceil(settings.members / 8)))),
  async split() {
    await phase('split', () => setSplit(true))
    await phase('heal', () => setSplit(false))
  },
  partial: () => phase('partial', partitionPartially, PARTIAL_MS),
  zone: () => phase('zone', () => vanish(victims(Math.floor(fleet.hosts.length / 3)))),
}

if (system === 'node') {
  const readyMs = await timeBareStart(settings.members)
  const result = { system, run: Number(run), members: settings.members, phase: 'start', readyMs }
  console.log(settings.json ? JSON.stringify(result) : row('start', [(readyMs / 1000).toFixed(1)]))
} else {
  createNetwork(hosts)
  await phase('start', () => startInTurn(hosts.length, (host) => fleet.start(host, isProfiling && host === oldHost)))
  for (const name of settings.phases) await RUN[name]()
}
process.exit()
