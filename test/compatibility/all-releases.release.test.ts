/** One real cluster with a member of every release since 0.2. */
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { KEYS } from '../layers/topics/support.ts'
import { exchange, expectNoDuplicates } from './exchange.ts'
import { missingFields } from './fields.ts'
import { Fleet } from './fleet.ts'
import { cli, LIMIT, type Release, rootOf, since, temporaryFolder, type Version } from './releases.ts'
import { keyFilesWith } from './stored/inputs.ts'

const keyFile = join(temporaryFolder(), 'rollcall.key')
const [OLD, NEW] = [0, 1].map(() => randomBytes(32).toString('base64'))

// A build blocks this process, so it must not happen while members run.
beforeAll(() => since('0.2').forEach(rootOf), since('0.2').length * LIMIT.timeout)

function versionsSince(first: Release): Version[] {
  return [...since(first), 'current']
}

/** Each member is named after its version. */
async function started(first: Release, options: object): Promise<Fleet> {
  const fleet = new Fleet(options)
  for (const version of versionsSince(first)) await fleet.start(`member-of-${version}`, version)
  return fleet
}

/** Runs in a member: logs the senders on a topic, and announces itself. */
function subscribe({ cluster, state }) {
  state.senders = []
  cluster.topic('all').subscribe((name) => {
    state.senders.push(name)
    state.wake?.()
  })
  cluster.presence.on('change', () => state.wake?.())
  cluster.presence.set('online', cluster.self.name)
}

/** Runs in a member: publishes its name once all `names` are present, and resolves with those that it has received. */
async function publish({ cluster, state }, names) {
  const changed = () => new Promise((resolve) => (state.wake = resolve))
  while (!names.every((name) => cluster.presence.of(name).get('online') === name)) await changed()
  await cluster.topic('all').publish(cluster.self.name)
  const others = () => state.senders.filter((name) => name !== cluster.self.name)
  while (others().length < names.length - 1) await changed()
  return others().toSorted()
}

describe('Members of all releases', LIMIT, () => {
  it.each(KEYS)('exchange messages, metadata, topics and presence, and see crashes, %s', async (_title, options) => {
    const fleet = await started('0.2', options)
    await exchange(fleet.members)
    await expectNoDuplicates(fleet)
    await fleet.runAll(({ cluster }) => cluster.setMetadata({ owner: cluster.self.name, shards: [1, 2] }))
    await fleet.converged()

    // 0.2 has neither topics nor presence.
    const newer = fleet.members.slice(1)
    const names = newer.map(({ name }) => name)
    await Promise.all(newer.map((member) => member.run(subscribe)))
    expect(await Promise.all(newer.map((member) => member.run(publish, names)))).toEqual(
      names.map((own) => names.filter((name) => name !== own).toSorted()),
    )

    const [older, current] = [fleet.members.slice(0, -1), fleet.members.at(-1)!]
    await fleet.stop(await fleet.start('crashing', 'current', { thread: true }), 'kill')
    const failure = ({ name }) => ({ name, reason: 'failed' })
    for (const leaves of await fleet.runAll(({ leaves }) => leaves.splice(0))) {
      expect(leaves).toEqual([failure({ name: 'crashing' })])
    }
    await Promise.all(older.map((member) => member.kill()))
    await current.run(({ cluster }) => cluster.waitFor(({ length }) => length === 1).then(() => {}))
    expect(new Set(await current.run(({ leaves }) => leaves))).toEqual(new Set(older.map(failure)))
  })

  it('rotate a key, and the command line of each lists them all', async () => {
    const fleet = await started('0.2', { keys: [OLD] })
    for (const [step, key] of [
      ['add', NEW],
      ['use', NEW],
      ['remove', OLD],
    ] as const) {
      for (const parity of [0, 1]) {
        for (const member of fleet.members.filter((_, index) => index % 2 === parity)) {
          await member.run(({ cluster }, method, value) => cluster.keys[method](value), step, key)
        }
        await exchange(fleet.members)
      }
    }
    await expectNoDuplicates(fleet)
    await fleet.expectNoFailures()

    writeFileSync(keyFile, `${NEW}\n${OLD}\n`)
    for (const version of versionsSince('0.2')) {
      const { address } = fleet.members.at(version === 'current' ? 0 : -1)!
      const listed = await cli(version, 'rollcall', 'members', address, '--key-file', keyFile, '--patience', '30s')
      for (const { name } of fleet.members) expect(listed, version).toContain(`${name} `)
    }
  })

  it('since 0.3 read one key file, and rollcall keys has kept the JSON fields of each', async () => {
    const [, withComments] = keyFilesWith(NEW)
    writeFileSync(keyFile, withComments)
    const [{ address }] = (await started('0.3', { keyFile })).members
    const keys = async (version: Version) =>
      JSON.parse(await cli(version, 'rollcall', 'keys', address, '--key-file', keyFile, '--wait', '30s', '--json'))
    const now = await keys('current')
    for (const release of since('0.3')) {
      const before = await keys(release)
      expect([before.ready, now.ready], release).toEqual([true, true])
      expect(missingFields(before, now), release).toEqual([])
    }
  })
})
