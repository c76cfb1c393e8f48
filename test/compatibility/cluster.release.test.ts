import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { KEYS } from '../layers/topics/support.ts'
import { exchange, expectNoDuplicates } from './exchange.ts'
import { Fleet, hasThread } from './fleet.ts'
import { cli, LIMIT, temporaryFolder, upgradesSince, type Version } from './releases.ts'

const KEY = randomBytes(32).toString('base64')
const folder = temporaryFolder()

describe.each(upgradesSince('0.2'))('Processes of %s and this build', LIMIT, (release) => {
  it.each(KEYS)('lose no message during a rolling upgrade and a rollback, %s', async (_title, options) => {
    const fleet = new Fleet(options)
    const versions: Record<string, Version> = {}
    function start(name: string, version: Version, port = 0) {
      versions[name] = version
      const thread = hasThread(release, name) && { thread: true }
      return fleet.start(name, version, { port, metadata: version, ...thread })
    }
    async function check() {
      await expectNoDuplicates(fleet)
      const lists = await fleet.runAll(({ cluster }) => cluster.members().map(({ name, metadata }) => [name, metadata]))
      for (const list of lists) expect(Object.fromEntries(list)).toEqual(versions)
    }
    for (const name of ['a', 'b', 'c']) await start(name, release)
    await fleet.upgradeAndRollBack(release, { start, exchange, check })
  })

  it.each(KEYS)('see each other’s metadata updates and crashes, %s', async (_title, options) => {
    const fleet = new Fleet(options)
    await fleet.start('a', 'current')
    await fleet.start('b', release)
    const victims = [await fleet.start('c', 'current'), await fleet.start('d', release)]
    await fleet.runAll(({ cluster }) => cluster.setMetadata({ owner: cluster.self.name, shards: [1, 2] }))
    await fleet.converged()
    for (const victim of victims) await fleet.stop(victim, 'kill')
    const failures = victims.map(({ name }) => ({ name, reason: 'failed' }))
    expect(await fleet.runAll(({ leaves }) => leaves)).toEqual([failures, failures])
  })
})

describe.each(upgradesSince('0.2'))('An encrypted cluster of %s and this build', LIMIT, (release) => {
  it('rotates to a key made by that release, whose key file the command lines of both versions read', async () => {
    const fleet = new Fleet({ keys: [KEY] })
    const [old, current] = [await fleet.start('old-member', release), await fleet.start('new-member', 'current')]
    const text = await cli(release, 'rollcall', 'key')
    for (const [step, key] of [
      ['add', text.trim()],
      ['use', text.trim()],
      ['remove', KEY],
    ] as const) {
      for (const member of fleet.members) {
        await member.run(({ cluster }, method, value) => cluster.keys[method](value), step, key)
        await exchange(fleet.members)
      }
    }
    await expectNoDuplicates(fleet)
    await fleet.expectNoFailures()

    const file = join(folder, 'rollcall.key')
    writeFileSync(file, `${text}${KEY}\n`)
    for (const [version, seed] of [
      ['current', old],
      [release, current],
    ] as const) {
      const listed = await cli(version, 'rollcall', 'members', seed.address, '--key-file', file, '--patience', '30s')
      for (const { name } of fleet.members) expect(listed).toContain(name)
    }
  })
})
