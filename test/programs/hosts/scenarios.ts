/** What happens to members on networks as people have them, and what must come of it: in the simulator and on real hosts alike. */
import { demand, type Faults, type OptionsOf, type Stage, until } from './stage.ts'

export interface HostsScenario {
  /** A sentence that says what users can rely on. */
  readonly name: string
  readonly members: number
  /** On top of the seeds, which are the first three hosts by address. */
  readonly options?: OptionsOf
  /** How the hosts are connected before their members start. */
  readonly layout?: (faults: Faults) => void
  /** Throws if it does not come out as it must. */
  readonly story: (stage: Stage, hosts: readonly string[]) => Promise<void>
  /** It takes too long on real hosts to be played with each change: the command plays it. */
  readonly isLong?: boolean
}

const FEW = ['m0', 'm1', 'm2', 'm3']

/** The list that all must have; `moved` are the members that are not at their first address. */
function listOf(hosts: readonly string[], moved: Readonly<Record<string, string>> = {}): string {
  return hosts.map((host) => `${host}@${moved[host] ?? `10.0.0.${1 + Number(host.slice(1))}`}:7390`).sort().join(' ')
}

async function allList(stage: Stage, hosts: readonly string[], withinMs: number, moved?: Readonly<Record<string, string>>): Promise<void> {
  const whole = listOf(hosts, moved)
  await until(stage, hosts, () => hosts.every((host) => stage.list(host).join(' ') === whole), withinMs)
}

function nobodyLeft(stage: Stage, hosts: readonly string[]): void {
  const left = hosts.flatMap((host) => hosts.filter((other) => stage.count(host, 'leave', other) > 0).map((other) => `${host} lost ${other}`))
  demand(left.length === 0, left.join(', '))
}

/** m3 comes back at another inner address, while its router still tracks the flows to the old one. */
function containerRestart(role: string, seed: string): HostsScenario {
  const published = { m3: '10.0.0.103' }
  return {
    name: `A ${role} that restarts behind a published port rejoins despite stale NAT state`,
    members: 4,
    options: (host) => ({ seeds: [seed], ...(host === 'm3' && { advertise: { host: published.m3 } }) }),
    layout(faults) {
      faults.translate('m3', published.m3, { 7390: 7390 })
      faults.addresses('m3', ['172.17.0.2'])
    },
    async story(stage, hosts) {
      const others = hosts.slice(0, 3)
      await allList(stage, hosts, 20_000, published)
      stage.crash('m3')
      await until(stage, hosts, () => others.every((host) => stage.list(host).length === 3), 20_000)
      stage.addresses('m3', ['172.17.0.3'])
      stage.restart('m3')
      await allList(stage, hosts, 20_000, published)
      await stage.run(5000)
      demand(others.every((host) => stage.count(host, 'leave', 'm3') === 1), 'm3 was removed again')
    },
  }
}

const ABSENT_SEEDS = Array.from({ length: 250 }, (_, index) => `10.0.2.${1 + index}`)

export const SCENARIOS: readonly HostsScenario[] = [
  containerRestart('member', '10.0.0.1'),
  containerRestart('sole seed', '10.0.0.103'),
  {
    name: 'A member with 250 switched-off seeds on its subnet joins and stays',
    members: 4,
    options: (host) => (host === 'm3' ? { seeds: [...ABSENT_SEEDS, '10.0.0.1'] } : {}),
    async story(stage, hosts) {
      await allList(stage, hosts, 15_000)
      await stage.run(15_000)
      nobodyLeft(stage, hosts)
    },
  },
  {
    name: 'A member at an address that leads nobody to it does not come and go, and is warned',
    members: 4,
    options: (host) => (host === 'm3' ? { advertise: { host: '172.17.0.2' } } : {}),
    async story(stage) {
      await stage.run(40_000)
      const joins = FEW.slice(0, 3).map((host) => stage.count(host, 'join', 'm3'))
      demand(joins.every((count) => count <= 1), `m3 joined ${joins.join(', ')} times`)
      demand(stage.warnings('m3').length > 0, 'm3 was not warned')
    },
  },
  {
    name: 'A member whose first network is not that of the others is found on the second',
    members: 4,
    layout: (faults) => faults.addresses('m3', [{ address: '192.168.7.4', network: 'storage' }, '10.0.0.4']),
    async story(stage, hosts) {
      await allList(stage, hosts, 20_000)
      await stage.run(15_000)
      nobodyLeft(stage, hosts)
    },
  },
  {
    name: 'A member whose address changes while it runs is the same member at another address',
    members: 4,
    async story(stage, hosts) {
      await allList(stage, hosts, 15_000)
      stage.addresses('m3', ['10.0.0.77'])
      await allList(stage, hosts, 30_000, { m3: '10.0.0.77' })
      nobodyLeft(stage, hosts)
    },
  },
  {
    name: 'A member that starts before its network is found once that is there',
    members: 4,
    async story(stage, hosts) {
      await allList(stage, hosts, 15_000)
      stage.disconnect('m3', 8000)
      stage.restart('m3')
      await stage.run(8000)
      await allList(stage, hosts, 30_000)
    },
  },
  {
    name: 'A member behind a router that advertises the port leading to it is a member like others',
    members: 4,
    options: (host) => (host === 'm3' ? { advertise: { host: '10.0.0.103' } } : {}),
    layout(faults) {
      faults.translate('m3', '10.0.0.103', { 7390: 7390 })
      faults.addresses('m3', ['172.17.0.2'])
    },
    async story(stage, hosts) {
      await allList(stage, hosts, 20_000, { m3: '10.0.0.103' })
      await stage.run(10_000)
      nobodyLeft(stage, hosts)
    },
  },
  {
    name: 'A seed at a floating address that was the member itself is greeted when it has moved',
    members: 2,
    options: () => ({ seeds: ['10.0.0.200'], seedIntervalMs: 2000 }),
    layout: (faults) => faults.addresses('m0', ['10.0.0.1', '10.0.0.200']),
    async story(stage, hosts) {
      stage.crash('m1')
      stage.restart('m0')
      await stage.run(5000)
      stage.addresses('m1', ['10.0.0.2', '10.0.0.200'])
      stage.restart('m1')
      await allList(stage, hosts, 20_000)
    },
  },
  {
    name: 'Two services stay two although a process of the one gets the address of a dead member of the other',
    members: 4,
    options: (host) => ({ seeds: [host === 'm0' || host === 'm1' ? '10.0.0.1' : '10.0.0.3'] }),
    async story(stage) {
      await allList(stage, ['m0', 'm1'], 10_000)
      await allList(stage, ['m2', 'm3'], 10_000)
      stage.crash('m1')
      await stage.run(12_000)
      stage.crash('m3')
      stage.addresses('m3', ['10.0.0.2'])
      stage.restart('m3')
      await allList(stage, ['m2', 'm3'], 15_000, { m3: '10.0.0.2' })
      await stage.run(15_000)
      demand(stage.list('m0').join(' ') === listOf(['m0']), `m0 lists ${stage.list('m0').join(' ')}`)
      demand(stage.list('m2').join(' ') === listOf(['m2', 'm3'], { m3: '10.0.0.2' }), `m2 lists ${stage.list('m2').join(' ')}`)
    },
  },
  {
    name: 'After all members but one have restarted at once, it soon knows the new ones',
    members: 5,
    async story(stage, hosts) {
      await allList(stage, hosts, 15_000)
      await stage.run(20_000)
      const restarted = hosts.slice(0, 4)
      for (const host of restarted) stage.restart(host)
      await until(stage, hosts, () => restarted.every((host) => stage.count('m4', 'join', host) === 2), 8000)
      // The new ones hear of it within 2.1 s in each of 200 simulated runs.
      await allList(stage, hosts, 5000)
    },
  },
  {
    name: 'Lists are whole soon although all paths drop large packets',
    members: 10,
    options: () => ({ metadata: 'x'.repeat(100) }),
    layout: (faults) => faults.network({ mtu: 1280 }),
    async story(stage, hosts) {
      await allList(stage, hosts, 30_000)
      // Later nobody gossips about the others any more: who starts then has all from lists.
      await stage.run(15_000)
      stage.restart('m9')
      await allList(stage, hosts, 15_000)
    },
  },
  {
    name: 'Lists of many members are whole soon although all paths drop large packets',
    members: 50,
    options: () => ({ metadata: { version: '1.2.3', zone: 'eu-west-1a', url: 'http://10.0.0.1:8080/some/path' } }),
    layout: (faults) => faults.network({ mtu: 1280 }),
    isLong: true,
    story: (stage, hosts) => allList(stage, hosts, 30_000),
  },
  {
    name: 'Nobody is lost where one direction between two members drops all',
    members: 4,
    async story(stage, hosts) {
      await allList(stage, hosts, 15_000)
      stage.cut(['m1'], ['m2'])
      await stage.run(25_000)
      nobodyLeft(stage, hosts)
    },
  },
  {
    name: 'All find one another, and again in the end, where one packet in five is lost',
    members: 4,
    layout: (faults) => faults.network({ loss: 0.2 }),
    async story(stage, hosts) {
      await allList(stage, hosts, 20_000)
      await stage.run(20_000)
      await allList(stage, hosts, 20_000)
    },
  },
  {
    name: 'A member without network for a while is lost, and found again at its address',
    members: 4,
    async story(stage, hosts) {
      await allList(stage, hosts, 15_000)
      stage.disconnect('m3', 25_000)
      await until(stage, hosts, () => stage.list('m0').length === 3, 24_000)
      await stage.run(5000)
      await allList(stage, hosts, 45_000)
    },
  },
  {
    name: 'Nobody is lost with the wan settings where a packet takes 160 to 240 ms',
    members: 4,
    options: () => ({ profile: 'wan' }),
    layout: (faults) => faults.network({ latencyMs: [160, 240] }),
    isLong: true,
    async story(stage, hosts) {
      await allList(stage, hosts, 30_000)
      await stage.run(40_000)
      nobodyLeft(stage, hosts)
    },
  },
]

export function hostsOf({ members }: HostsScenario): readonly string[] {
  return Array.from({ length: members }, (_, index) => `m${index}`)
}

/** The options of a member: those of the scenario, on top of its name and the seeds. */
export function optionsOf(scenario: HostsScenario, host: string): ReturnType<OptionsOf> {
  const seeds = hostsOf(scenario).slice(0, 3).filter((seed) => seed !== host).map((seed) => `10.0.0.${1 + Number(seed.slice(1))}`)
  return { name: host, seeds, ...scenario.options?.(host) }
}
