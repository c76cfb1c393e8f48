/** Members of the last release and of this build share busy keys on real Postgres, through a deployment and back. */
import { once } from 'node:events'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { LAST_RELEASE, rootOf, type Version } from '../compatibility/builds.ts'
import { ordinaryOptions, podName } from '../ordinary.ts'
import { kill, launch, nextMessage } from '../processes/launch.ts'
import { useRecipe } from './backends/recipe.ts'
import { SLOW_COMMITS, withServer } from './backends/servers.ts'

const MEMBERS = 3
/** After each start and each stop. */
const LOAD_MS = 1500
const SCHEMA = `CREATE TABLE lists (id text PRIMARY KEY, length int NOT NULL, version text NOT NULL);
  CREATE TABLE words (id text, place int, word text, version text)`

const project = useRecipe('objects', ['pg@8.23.1'])

/** Resolves with every call of every member. */
async function deployAndRollBack(DATABASE_URL: string) {
  await using stack = new AsyncDisposableStack()
  const running = []
  const callsByMember = []
  let started = 0

  async function start(version: Version): Promise<void> {
    const name = podName(started++)
    const seeds = running.map(({ address }) => address)
    const options = JSON.stringify({ ...ordinaryOptions(name), name, host: '127.0.0.1', port: 0, seeds })
    const child = launch(process.execPath, ['busy-member.mjs', rootOf(version), options], {
      cwd: project.folder,
      env: { ...process.env, DATABASE_URL },
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    })
    stack.defer(() => kill(child))
    running.push({ child, version, ...(await nextMessage<object>(child)) })
    await sleep(LOAD_MS)
  }

  async function stopOldest(): Promise<void> {
    const { child, version } = running.shift()
    child.send('stop')
    const [{ calls }, [exitCode]] = await Promise.all([nextMessage<{ calls }>(child), once(child, 'exit')])
    expect(exitCode).toBe(0)
    callsByMember.push(calls.map((call) => ({ ...call, version })))
  }

  rootOf(LAST_RELEASE)
  while (running.length < MEMBERS) await start(LAST_RELEASE)
  for (const version of ['current', LAST_RELEASE] as const) {
    for (let replaced = 0; replaced < MEMBERS; replaced++) {
      await start(version)
      await stopOldest()
      await sleep(LOAD_MS)
    }
  }
  while (running.length > 0) await stopOldest()
  return callsByMember.flat()
}

async function run(address: string) {
  const { Client } = createRequire(join(project.folder, 'package.json'))('pg')
  const url = `postgres://postgres@${address}/postgres`
  const client = new Client(url)
  await client.connect()
  try {
    await client.query(SCHEMA)
    const calls = await deployAndRollBack(url)
    const { rows: words } = await client.query('SELECT * FROM words ORDER BY place')
    const { rows: lists } = await client.query('SELECT * FROM lists')
    return { calls, words, lists }
  } finally {
    await client.end()
  }
}

it('no write is lost or doubled, no read is stale, and no call fails', async ({ annotate }) => {
  const { calls, words, lists } = await withServer('postgres', run, SLOW_COMMITS)
  const stored = new Map(words.map((row) => [row.word, row]))
  const acknowledged = calls.filter(({ word, length }) => word !== undefined && length !== undefined)
  const isInPlace = ({ word, key, length }) => stored.get(word)?.id === key && stored.get(word).place === length
  const saves = new Set(words.map(({ version }) => version)).size
  const counts = {
    acknowledged: acknowledged.length,
    ofLastRelease: acknowledged.filter(({ version }) => version === LAST_RELEASE).length,
    refused: calls.filter(({ isRefused }) => isRefused).length,
    reads: calls.filter(({ word }) => word === undefined).length,
    stored: words.length,
    saves,
  }
  await annotate(JSON.stringify(counts))

  expect({
    lost: acknowledged.filter((call) => !isInPlace(call)),
    doubled: words.filter((row) => stored.get(row.word) !== row),
    storedAlthoughRefused: calls.filter(
      (call) => (call.isRefused || call.mayHaveRun === false) && stored.has(call.word),
    ),
    stale: calls.filter(({ length, least }) => length < least),
    failed: calls.filter(({ failure }) => failure !== undefined),
  }).toEqual({ lost: [], doubled: [], storedAlthoughRefused: [], stale: [], failed: [] })
  for (const { id, length } of lists) {
    const places = words.filter((row) => row.id === id).map(({ place }) => place)
    expect(places).toEqual(Array.from({ length }, (_, index) => index + 1))
  }

  // Both releases have written, and the keys were busy enough for writes to share a save.
  expect(Math.min(counts.ofLastRelease, counts.acknowledged - counts.ofLastRelease)).toBeGreaterThan(100)
  expect(saves).toBeLessThan(words.length)
})
