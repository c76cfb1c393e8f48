/**
 * Ends real processes one after the other on a machine that is busy with something else, and says how long the dead stay on the lists of
 * the others: `node dist/test/programs/soak/main.js`. With `--compare FOLDER` members of another build of this repository run beside these and die
 * at the same moments, so that both have the same luck with the machine.
 *
 * `--members 8 --kills 20 --busy 0 --death ended` tells the same of eight processes on a machine that is not busy, which end by themselves.
 */
import { resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { machineMs } from '../../processes/clock.ts'
import { launch } from '../../processes/launch.ts'
import { type Death, DEATHS, Fleet } from './fleet.ts'

const HERE = fileURLToPath(new URL('../../../..', import.meta.url))

/** Longer than it mostly takes until a death is known. */
const KILL_EVERY_MS = 6000

/** After the last death: who is still on a list then counts as there for all that time. */
const PATIENCE_MS = 20_000

/** On a machine that others use too, sixty processes take a while to start. */
const START_MS = 300_000

/**
 * With so many endless loops on two cores, members wake late all the time. With 16 they hardly ever do, as the kernel lets those go first that
 * have waited.
 */
const BUSY_LOOPS = 100

const { values } = parseArgs({
  options: {
    compare: { type: 'string', multiple: true, default: [] },
    members: { type: 'string', default: '30' },
    kills: { type: 'string', default: '15' },
    busy: { type: 'string', default: String(BUSY_LOOPS) },
    death: { type: 'string', default: 'killed' },
  },
})
const [members, kills, loops] = [values.members, values.kills, values.busy].map(Number) as [number, number, number]

const say = (text: string): void => void process.stdout.write(`${text}\n`)

const startedAtMs = machineMs()
const fleets = [HERE, ...values.compare.map((folder) => resolve(folder))].map((build) => new Fleet(build))
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(1))

const isDeath = (word: string): word is Death => (DEATHS as readonly string[]).includes(word)
const { death } = values
if (!(members > 1 && kills > 0 && loops >= 0 && isDeath(death))) {
  process.stderr.write(`--members must be more than 1, --kills more than 0, and --death one of ${DEATHS.join(', ')}; --busy is a number of endless loops\n`)
  process.exit(2)
}
/** Where more die than there are, each is followed by another. */
const areReplaced = kills >= members

for (const fleet of fleets) {
  await fleet.start()
  await Promise.all(Array.from({ length: members - 1 }, () => fleet.start()))
  for (let ms = 0; !fleet.isWhole; ms += 100) {
    if (ms >= START_MS) throw new Error(`the members of ${fleet.build} have not found one another`)
    await sleep(100)
  }
}
say(`${members} processes of each build run; ${kills} are ${death}, one each ${KILL_EVERY_MS / 1000} s, beside ${loops} endless loops`)
for (let count = 0; count < loops; count++) launch(process.execPath, ['-e', 'for (;;);'], { stdio: 'ignore' })
await sleep(KILL_EVERY_MS)
for (let count = 0; count < kills; count++) {
  // The same place in each build: over time all have their turn, also the seeds.
  for (const fleet of fleets) fleet.end(fleet.names[(7 * count) % fleet.names.length] as string, death)
  if (areReplaced) for (const fleet of fleets) void fleet.start()
  await sleep(KILL_EVERY_MS)
}
await sleep(PATIENCE_MS)

say('\n| build | gone everywhere: median, ms | worst | false positives | local health | late wake-ups |\n| --- | ---: | ---: | ---: | ---: | ---: |')
for (const fleet of fleets) {
  const { goneAfterMs, removedAlive } = fleet.findings()
  const { localHealth, timesLate } = fleet.condition
  const sorted = goneAfterMs.toSorted((one, other) => one - other)
  const [median, worst] = [sorted[Math.floor(sorted.length / 2)], sorted.at(-1)].map((ms = NaN) => Math.round(ms).toLocaleString('en'))
  say(`| ${fleet.build} | ${median} | ${worst} | ${removedAlive.length} | ${localHealth.toFixed(1)} | ${timesLate} |`)
}
for (const fleet of fleets) for (const line of await fleet.explainRemovals(startedAtMs)) say(`${fleet.build}: ${line}`)
process.exit()
