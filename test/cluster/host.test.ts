import { describe, expect, it, vi } from 'vitest'
import { Cluster } from '../../src/api/cluster.ts'
import { SeedLookUps } from '../../src/runtime/joining/seed-lookups.ts'
import { parseSeed, type Seed } from '../../src/runtime/seeds.ts'
import { FakeSurroundings, FakeTransport, settle, systemError } from './fakes.ts'
import { Town } from './virtual-clusters.ts'

describe('Many seeds', () => {
  async function lookUp(hanging?: string) {
    const surroundings = new FakeSurroundings()
    surroundings.lookUp = (host) => (host === hanging ? new Promise(() => {}) : Promise.resolve([host]))
    const seeds = Array.from({ length: 256 }, (_, index) => parseSeed(`10.0.1.${index}`) as Seed)
    const reported: number[] = []
    const lifetime = new AbortController()
    const report = (): void => void reported.push(lookUps.addresses({ host: '::', port: 1 }).length)
    const lookUps = new SeedLookUps(surroundings, seeds, report, lifetime.signal)
    lookUps.lookUpAll()
    await settle()
    return { surroundings, reported, lifetime }
  }

  it('are walked only a few times per round', async () => {
    const { surroundings, reported } = await lookUp()
    expect(reported.length).toBeLessThan(10)
    expect([reported.at(-1), surroundings.armed]).toEqual([256, []])
  })

  it('do not wait for one that hangs', async () => {
    const { surroundings, reported } = await lookUp('10.0.1.0')
    surroundings.runTo(50)
    expect(reported.at(-1)).toBe(255)
  })

  it('leave no timer behind', async () => {
    const { surroundings, lifetime } = await lookUp('10.0.1.0')
    lifetime.abort()
    expect(surroundings.armed).toEqual([])
  })
})

it.each([false, true])(
  'start(), joined and the metric agree when admit refuses everyone (observe: %s)',
  async (observe) => {
    const town = new Town()
    const [seed] = await town.members(1)
    const member = town.make('picky', { seeds: [seed.self.address], admit: () => false, observe })
    const { joined } = await town.settled(member.start({ required: true }))
    expect([joined, member.joined, member.stats().joined, member.peers()]).toEqual([true, true, 1, []])
    await town.settled(seed.leave())
    await town.run(30_000)
    expect([member.joined, member.stats().joined]).toEqual([false, 0])
  },
)

it.each(['advertisable', 'randomness', 'onSignal'] as const)(
  'start() releases everything when %s throws',
  async (call) => {
    const surroundings = new FakeSurroundings()
    const member = new Cluster({ leaveOn: ['SIGTERM'] }, surroundings)
    vi.spyOn(surroundings, call).mockImplementation(() => {
      throw systemError('EMFILE')
    })
    await expect(member.start()).rejects.toThrow('EMFILE')
    expect([surroundings.transports[0]?.closed, surroundings.armed, surroundings.lasts.size]).toEqual([true, [], 0])
  },
)

it.each([
  [true, '10.0.0.1', 'bindv6only'],
  [true, 'fd00::1', 'no route'],
  [false, '10.0.0.1', 'no route'],
])('with ipv6Only %s, a failed send to %s is put down to %s', async (ipv6Only, host, cause) => {
  const surroundings = new FakeSurroundings()
  const bound = { host: '::', port: 7390, ...(ipv6Only && { ipv6Only }) }
  let transport!: FakeTransport
  surroundings.bind = async (options, handlers) =>
    (transport = Object.assign(new FakeTransport(options, handlers), { bound }))
  const warnings: string[] = []
  const member = new Cluster({ host: '::', advertise: { host: '10.0.0.9' } }, surroundings)
  await member.on('warning', ({ message }) => warnings.push(message)).start()
  expect(warnings.splice(0)).toEqual(ipv6Only ? [expect.stringContaining('bindv6only')] : [])
  transport.handlers.trouble({ type: 'send-failed', to: { host, port: 1 }, cause: systemError('ENETUNREACH') })
  expect(warnings).toEqual([expect.stringContaining(cause)])
})
