/** Two real members of the last release and two of this build use every feature, while each restarts into the other build. */
import { randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { socketIoPackages } from '../features/socket-io/mixed-servers.ts'
import { KEYS } from '../features/topics/support.ts'
import { expectCommandsWork } from './commands.ts'
import { exchange, expectNoDuplicates } from './exchange.ts'
import { expectRising, expectRoundsInOrder, passLeaseAround, publishRound, subscribe, vote } from './features.ts'
import { Fleet, type MemberProcess } from './fleet.ts'
import { LAST_RELEASE, LIMIT, rootOf, temporaryFolder, type Version } from './releases.ts'
import { exchangeEvents, serve } from './socket-io.ts'

/** They restart in this order, so the cluster always has both builds. */
const FIRST_VERSIONS = { a: LAST_RELEASE, b: 'current', c: LAST_RELEASE, d: 'current' } as const
const THREADED = ['a', 'b']
const VOTERS = ['a', 'b', 'c']

const folder = temporaryFolder()
const packages = socketIoPackages()

it.each(KEYS)(
  `Members of ${LAST_RELEASE} and this build share messages, topics, presence, a lease and Socket.IO events, %s`,
  { timeout: 2 * LIMIT.timeout },
  async (_title, options) => {
    rootOf(LAST_RELEASE)
    const fleet = new Fleet(options)
    const prefix = join(folder, randomUUID())
    const keyFile = 'keys' in options ? `${prefix}.key` : undefined
    if ('keys' in options) writeFileSync(keyFile, options.keys.join('\n'))
    const tokens: number[] = []
    let round = 0

    async function start(name: string, version: Version, port = 0) {
      await fleet.start(name, version, { port, metadata: version, thread: THREADED.includes(name) }, async (member) => {
        await member.run(subscribe)
        await member.run(vote, VOTERS, `${prefix}-${name}`)
        await member.run(serve, packages, name)
      })
      await expect
        .poll(() => fleet.runAll(({ state }) => state.io.of('/').adapter.serverCount()), LIMIT)
        .toEqual(fleet.members.map(() => fleet.members.length))
    }

    async function exchangeAll(members: readonly MemberProcess[]) {
      await Promise.all([exchange(members), publishRound(members, ++round), exchangeEvents(members)])
    }

    async function check() {
      const versions = Object.fromEntries(fleet.members.map((member) => [member.name, fleet.versionOf(member)]))
      const lists = await fleet.runAll(({ cluster }) => cluster.members().map(({ name, metadata }) => [name, metadata]))
      for (const list of lists) expect(Object.fromEntries(list)).toEqual(versions)
      await expectNoDuplicates(fleet)
      await expectRoundsInOrder(fleet)
      tokens.push(...(await passLeaseAround(fleet)))
      expectRising(tokens)
      // The restarted server has subscribed to a busy topic, which is a documented cause of gaps. The others may have none.
      const gaps = await fleet.runAll(({ state }) => state.gaps.splice(0))
      expect(gaps.slice(0, -1)).toEqual([[], [], []])
      expect(await fleet.runAll(({ state }) => state.errors)).toEqual([[], [], [], []])
    }

    for (const [name, version] of Object.entries(FIRST_VERSIONS)) await start(name, version)
    await exchangeAll(fleet.members)
    await check()

    const drain = (member: MemberProcess) => member.run(({ state }) => state.io.close())
    await fleet.restartEachIntoOtherBuild({ start, drain, exchange: exchangeAll, check })
    await expectCommandsWork(fleet, keyFile)
    await fleet.restartEachIntoOtherBuild({ start, drain, exchange: exchangeAll, check })
  },
)
