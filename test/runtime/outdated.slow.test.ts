/** Members older than 0.5, which are known by their feature bits. */
import { describe, expect, it } from 'vitest'
import { Cluster } from '../../src/index.ts'
import { Town } from '../cluster/virtual-clusters.ts'
import { CODEC } from '../protocol/support.ts'

const CAUSE = /"old" at 10\.0\.0\.\d+:7390, which runs a rollcall older than 0\.5; upgrade that member to 0\.16 first$/

/** Starts a member named `old`, whose datagrams advertise these bits. */
async function startOld(town, features, seeds = []) {
  const process = town.process('old')
  const bind = process.bind.bind(process)
  const aged = (update) =>
    update.claim.name === 'old' ? { ...update, claim: { ...update.claim, tail: undefined, features } } : update
  process.bind = async (...args) => {
    const transport = await bind(...args)
    for (const method of ['send', 'sendFresh', 'sendConnected']) {
      const send = transport[method].bind(transport)
      transport[method] = (to, bytes, ...rest) => {
        const { packet } = CODEC.decode(bytes)
        const updates = packet.updates.map((update) => CODEC.encodeUpdate(aged(update)))
        send(to, CODEC.encode({ ...packet, updates }), ...rest)
      }
    }
    return transport
  }
  const old = new Cluster({ name: 'old', cluster: 'test', seeds }, process)
  await town.settled(old.start())
  return old
}

function warningsOf(cluster) {
  const warnings = []
  cluster.on('warning', ({ code, message }) => warnings.push([code, message]))
  return warnings
}

describe.each([
  ['0.2', undefined],
  ['0.4', 0x3f],
])('A member of %s', (_release, features) => {
  it('is never listed when it joins, and a warning names the cause', async () => {
    const town = new Town()
    const members = await town.members(3)
    const warnings = warningsOf(members[0])
    const joins = []
    for (const member of members) member.on('join', ({ name }) => joins.push(name))
    await startOld(town, features, [members[0].self.address])
    await town.run(30_000)
    expect([joins, members.map(({ size }) => size), members[0].send('old', 1)]).toEqual([[], [3, 3, 3], false])
    expect(warnings).toEqual([['ROLLCALL_REFUSED', expect.stringMatching(CAUSE)]])
  })

  it.each([false, true])('as the only seed does not count as a join, with observe: %s', async (observe) => {
    const town = new Town()
    const old = await startOld(town, features)
    const cluster = town.make('new', { seeds: [old.self.address], observe })
    const warnings = warningsOf(cluster)
    expect((await town.settled(cluster.start())).joined).toBe(false)
    expect(warnings).toEqual([
      ['ROLLCALL_REFUSED', expect.stringMatching(CAUSE)],
      ['ROLLCALL_NO_SEED', expect.stringMatching(CAUSE)],
    ])
    await town.run(120_000)
    expect([cluster.joined, cluster.peers()]).toEqual([false, []])
  })

  it('as the only seed does not count as a join, even if it lists a current member that is gone', async () => {
    const town = new Town()
    const old = await startOld(town, features)
    const gone = await town.insider(old)
    gone.answers = false
    const cluster = town.make('new', { seeds: [old.self.address] })
    expect([old.size, await town.settled(cluster.start())]).toEqual([2, { joined: false, size: 1 }])
  })

  it('as the only seed fails a start that requires one', async () => {
    const town = new Town()
    const old = await startOld(town, features)
    const starting = town.make('new', { seeds: [old.self.address] }).start({ required: true })
    const error = await town.settled(starting.catch((reason) => reason))
    expect(error).toMatchObject({ code: 'ROLLCALL_NO_SEED', message: expect.stringMatching(CAUSE) })
  })

  it.each([1, 2, 3, 4])('does not keep a member from its other seed, seed %i', async (seed) => {
    const town = new Town(seed)
    const old = await startOld(town, features)
    const [current] = await town.members(1)
    const cluster = town.make('new', { seeds: [old.self.address, current.self.address] })
    expect(await town.settled(cluster.start({ required: true }))).toEqual({ joined: true, size: 2 })
  })

  it('as the only seed is joined once it is upgraded', async () => {
    const town = new Town()
    const old = await startOld(town, features)
    const cluster = town.make('new', { seeds: [old.self.address] })
    await town.settled(cluster.start())
    await town.settled(old.close())
    await town.settled(town.make('old').start())
    await town.run(60_000)
    expect([cluster.joined, cluster.size]).toEqual([true, 2])
  })
})
