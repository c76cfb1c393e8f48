/** `node dist/test/programs/bench/owners.js`: the CPU time of `ownersOf` in this build and in the last release, taking turns. */
import { deepStrictEqual } from 'node:assert'
import { LAST_RELEASE, load } from '../../compatibility/builds.ts'
import { podName } from '../../ordinary.ts'
import { median } from './figures.ts'
import { printHeader, printRow } from './topics/table.ts'
import { warmUpInTurns } from './warm-up.ts'

const ROUNDS = 9
/** Members times keys in one round. */
const WORK = 200_000
const BUILDS = [load(LAST_RELEASE).ownersOf, load('current').ownersOf]

const weight = ({ cores }) => cores
const zone = ({ rack }) => rack
const CASES = {
  'count 1': { count: 1 },
  'count 3': { count: 3 },
  'count 3, weights': { count: 3, weight },
  'count 3, 5 zones': { count: 3, zone },
  'all in order': { count: 500 },
}

/** Microseconds per call for each build. */
async function costs(size, options) {
  const members = Array.from({ length: size }, (_, index) => ({
    name: podName(index),
    cores: 1 + (index % 4),
    rack: `rack-${index % 5}`,
  }))
  const keys = Array.from({ length: WORK / size }, (_, index) => `user:${index}`)
  const turnOf = (ownersOf) => {
    const before = process.cpuUsage()
    const owners = keys.map((key) => ownersOf(members, key, options))
    const { user, system } = process.cpuUsage(before)
    return { owners, calls: keys.length, cost: (user + system) / keys.length }
  }
  await warmUpInTurns(BUILDS.map((ownersOf) => async () => turnOf(ownersOf)))
  const rounds = Array.from({ length: ROUNDS }, () => {
    const [previous, current] = BUILDS.map(turnOf)
    deepStrictEqual(current.owners, previous.owners)
    return [previous.cost, current.cost]
  })
  return BUILDS.map((_, build) => median(rounds.map((round) => round[build])))
}

printHeader('Members', `${LAST_RELEASE}, µs`, 'This build, µs', 'Times as fast')
for (const [title, options] of Object.entries(CASES)) {
  for (const size of [50, 500]) {
    const [previous, current] = await costs(size, options)
    printRow(`${size}, ${title}`, previous, current, previous / current)
  }
}
