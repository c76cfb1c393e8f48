import { randomBytes } from 'node:crypto'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { KEYS } from '../features/topics/support.ts'
import { exchange, expectNoDuplicates } from './exchange.ts'
import { acquire, expectRising, vote } from './features.ts'
import { Fleet } from './fleet.ts'
import { cli, LAST_RELEASE, LIMIT, temporaryFolder } from './releases.ts'

const KEY = randomBytes(32).toString('base64')
const folder = temporaryFolder()

describe(`Processes of ${LAST_RELEASE} and this build`, LIMIT, () => {
  it.each(KEYS)('see each other’s metadata updates and crashes, %s', async (_title, options) => {
    const fleet = new Fleet(options)
    await fleet.start('a', 'current')
    await fleet.start('b', LAST_RELEASE)
    const victims = [await fleet.start('c', 'current'), await fleet.start('d', LAST_RELEASE)]
    await fleet.runAll(({ cluster }) => cluster.setMetadata({ owner: cluster.self.name, shards: [1, 2] }))
    await fleet.converged()
    for (const victim of victims) await fleet.stop(victim, 'kill')
    const failures = victims.map(({ name }) => ({ name, reason: 'failed' }))
    expect(await fleet.runAll(({ leaves }) => leaves)).toEqual([failures, failures])
  })

  it('rejoin without seeds, through the peers that the other has saved', async () => {
    const fleet = new Fleet({ cluster: 'shop' })
    const seedsFile = join(folder, 'peers.json')
    let peer = await fleet.start('peer', LAST_RELEASE)
    let member = await fleet.start('member', LAST_RELEASE, { seedsFile })
    for (const version of ['current', LAST_RELEASE] as const) {
      // Replace the peer, so that only an address saved by the running version leads back to the cluster.
      const successor = await fleet.start(`peer-of-${version}`, version)
      await fleet.stop(peer)
      peer = successor
      const saved = () => existsSync(seedsFile) && readFileSync(seedsFile, 'utf8')
      await expect.poll(saved, { timeout: 60_000 }).toContain(`"${peer.address}"`)
      await fleet.stop(member)
      member = await fleet.start('member', version, { seedsFile, seeds: [] })
      expect(await member.run(({ cluster }) => cluster.peers().map(({ name }) => name))).toEqual([peer.name])
    }
  })

  it('keep a lease token rising in a store that they share', async () => {
    const fleet = new Fleet()
    const file = join(folder, 'token.json')
    // Far ahead of the wall clock, from which a voter would continue if it ignored the store.
    const tokens = [2 ** 50]
    writeFileSync(file, JSON.stringify(tokens[0]))
    for (const version of [LAST_RELEASE, 'current', LAST_RELEASE] as const) {
      const member = await fleet.start('a', version)
      await member.run(vote, ['a'], file)
      tokens.push(await member.run(acquire))
      await fleet.stop(member, 'kill')
    }
    expectRising(tokens)
  })

  it('rotate to a key made by that release, whose key file the commands of both read', async () => {
    const fleet = new Fleet({ keys: [KEY] })
    const [old, current] = [await fleet.start('old-member', LAST_RELEASE), await fleet.start('new-member', 'current')]
    const text = await cli(LAST_RELEASE, 'rollcall', 'key')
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
      [LAST_RELEASE, current],
    ] as const) {
      const listed = await cli(version, 'rollcall', 'members', seed.address, '--key-file', file, '--patience', '30s')
      for (const { name } of fleet.members) expect(listed).toContain(name)
    }
  })
})
