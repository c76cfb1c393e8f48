/** Plays a scenario on one version. */
import type { LinkOptions, Simulation, SimulationError } from '../../../sim/index.ts'
import { profileSettings } from '../../../src/protocol/settings/settings.ts'
import { Dice } from '../../../sim/scenario/dice.ts'
import { firstHosts } from '../../../sim/scenario/scenario.ts'
import type { Conditions } from './conditions.ts'
import { memberOptions, votersOf } from './members.ts'
import { FAILED_CHECK, type Measures, Observations, STORM } from './observations.ts'
import { RequestPhases } from './requests.ts'
import { type Roles, Service } from './service.ts'
import { loadSimulation, startProcess } from './simulator.ts'

const MBIT = { bytesPerSecond: 125_000 }
const ROUTE_CHANGE_MS = 60
const WORK_MS = 15_000
const FOREVER_MS = 3_600_000
/** For this long, all membership traffic counts as that of the mass leave. */
const MASS_LEAVE_MS = 3000

/** After the last incident, a run goes on until it has settled, within these limits. */
const LEAST_TAIL_MS = 6000
const MOST_TAIL_MS = 70_000
/** The last updates are piggybacked for some probe intervals, and `wan` has long ones. */
const INTERVALS_BEFORE_REST = 6
const REST_MS = 3000
const MOST_PACKETS = 20_000

const MEMBERSHIP = new Set('ping ack nack ping-req not-me gossip hello challenge want page compare compared'.split(' '))

/** `root` is the folder of a built version. Throws if the run ends with an exception. */
export async function measure(root: string, conditions: Conditions, seed: number): Promise<Measures> {
  try {
    return await simulate(root, conditions, seed, true)
  } catch (error) {
    const { code, checker } = error as SimulationError
    if (code !== 'SIMULATION_CHECK') throw error
    // The checker has cut the run short. Without checkers, the same run goes on to its end.
    return { ...(await simulate(root, conditions, seed, false)), [`${FAILED_CHECK}${checker}`]: 1 }
  }
}

async function simulate(root: string, conditions: Conditions, seed: number, checks: boolean): Promise<Measures> {
  const { members, thread, profile, suspicionFactor } = conditions
  const seeds = seedsOf(conditions)
  const sim = new (loadSimulation(root))({
    seed,
    members,
    warm: true,
    checks,
    network: route(conditions, 'faster'),
    options: (host) => ({
      seeds,
      thread,
      profile,
      ...(suspicionFactor === 'default' ? {} : { suspicionFactor }),
      ...memberOptions(host, conditions),
    }),
  })
  try {
    return await new Run(sim, conditions).play()
  } finally {
    await sim[Symbol.asyncDispose]()
  }
}

function seedsOf({ members, seeds }: Conditions): string[] {
  return firstHosts({ members }).slice(0, { one: 1, three: 3, all: members }[seeds])
}

function route(conditions: Conditions, longIf: Conditions['route']): LinkOptions {
  const oneWayMs = (conditions.roundTripMs + (conditions.route === longIf ? ROUTE_CHANGE_MS : 0)) / 2
  return { latencyMs: [oneWayMs, oneWayMs + 0.2] }
}

class Run {
  readonly #sim: Simulation
  readonly #conditions: Conditions
  readonly #roles: Roles
  readonly #seen: Observations
  readonly #dice: Dice
  readonly #membership = { packets: 0, kilobytes: 0 }
  readonly #features = { packets: 0, kilobytes: 0 }
  /** Key: host. */
  readonly #services = new Map<string, Service>()

  constructor(sim: Simulation, conditions: Conditions) {
    this.#sim = sim
    this.#conditions = conditions
    this.#seen = new Observations(sim)
    this.#dice = new Dice(sim.seed, 'regressions')
    const sender = conditions.sender === 'newcomer' ? 'job' : sim.hosts[conditions.members - 1]
    const others = sim.hosts.filter((host) => host !== sender).toReversed()
    const receivers = conditions.receivers === 'all' ? others : others.slice(0, 1)
    this.#roles = { sender, receivers, bystander: others.at(1), voters: votersOf(conditions) }
  }

  async play(): Promise<Measures> {
    const [sim, seen] = [this.#sim, this.#seen]
    sim.on('packet', ({ kind, bytes }) => this.#count(kind, bytes.length))
    await sim.run(0)
    for (const host of sim.hosts) this.#serve(host)
    const loadMs = this.#dice.whole(5000, 6000)
    if (this.#conditions.sender === 'newcomer') sim.at(loadMs, () => this.#start(this.#roles.sender))
    const quietMs = this.#scheduleIncidents(loadMs)
    this.#scheduleLoad(loadMs)
    await this.#runWhile(() => sim.now < quietMs + LEAST_TAIL_MS)
    for (const [unit, count] of Object.entries(this.#membership)) seen.add(unit, count)
    for (const [unit, count] of Object.entries(this.#features)) seen.add(`${unit} of features`, count)
    await this.#runWhile(() => !seen.isSettled && sim.now < quietMs + MOST_TAIL_MS)
    const { probeIntervalMs } = profileSettings(this.#conditions.profile)
    await this.#runWhile(() => sim.now < quietMs + INTERVALS_BEFORE_REST * probeIntervalMs)
    if (sim.stats().network.sent > MOST_PACKETS) return { [STORM]: 1 }
    await this.#rest()
    const measures = seen.measures()
    return { ...measures, ...(await this.#playRequestPhases(loadMs)) }
  }

  /** While a seed is down, the search for it is no idle traffic, and has its own measure. */
  async #rest(): Promise<void> {
    const [sim, seen] = [this.#sim, this.#seen]
    const isSeedDown = seedsOf(this.#conditions).some((host) => !sim.running.includes(host))
    const counts = { 'packets at rest': 0, 'bytes at rest': 0, 'packets in search of a seed': 0 }
    sim.on('packet', ({ kind, bytes }) => {
      if (isSeedDown && (kind === 'hello' || kind === 'challenge')) counts['packets in search of a seed']++
      else {
        counts['packets at rest']++
        counts['bytes at rest'] += bytes.length
      }
    })
    await sim.run(REST_MS)
    for (const [name, count] of Object.entries(counts)) seen.add(name, count)
  }

  async #playRequestPhases(loadMs: number): Promise<Measures> {
    const sim = this.#sim
    const { overload, openRequests, senderSliceMs, receiverSliceMs } = this.#conditions
    if (overload === 'none' && openRequests === 'none') return {}
    // Otherwise, the version that has settled sooner would meet more of the work slices.
    if (senderSliceMs > 0 || receiverSliceMs > 0) await sim.run(Math.max(0, loadMs + WORK_MS - sim.now))
    const [peer, caller] = sim.running
    return caller === undefined ? {} : new RequestPhases(sim, caller, peer).play(this.#conditions)
  }

  #count(kind: string | undefined, bytes: number): void {
    // A busy member polls for broadcasts, so these digests multiply when a burst is delivered sooner.
    if (kind === 'heard') return
    const traffic = MEMBERSHIP.has(kind) ? this.#membership : this.#features
    traffic.packets++
    traffic.kilobytes += bytes / 1000
  }

  async #runWhile(test: () => boolean): Promise<void> {
    while (test() && this.#sim.stats().network.sent <= MOST_PACKETS) await this.#sim.run(1000)
  }

  #serve(host: string): Service {
    const { datagramMs, uplink } = this.#conditions
    if (uplink === '1mbit') this.#sim.uplink(host, MBIT)
    if (datagramMs > 0) this.#sim.busy(host, FOREVER_MS, { lateMs: 0.001, datagramMs })
    const service = new Service(this.#sim, host, this.#conditions, this.#roles, this.#seen)
    this.#services.set(host, service)
    return service
  }

  #start(host: string): void {
    const { now } = this.#sim
    const started = startProcess(this.#sim, host)
    const service = this.#serve(host)
    started.then(
      () => {
        this.#seen.took('time to start', now)
        if (host === this.#roles.sender) void service.produce()
      },
      () => this.#seen.add('failed starts'),
    )
  }

  #scheduleLoad(atMs: number): void {
    const sim = this.#sim
    const { sender, receivers } = this.#roles
    const { senderSliceMs, receiverSliceMs, clockStepMs } = this.#conditions
    sim.at(500, () => this.#services.get(receivers[0])?.announce())
    sim.at(atMs - 1000, () => {
      if (this.#conditions.poll !== 'before' || !this.#services.has(sender)) return
      this.#services.get(sender)?.poll(receivers[0])
      this.#services.get(receivers[0])?.poll(sender)
    })
    for (const host of receiverSliceMs > 0 ? receivers : []) {
      sim.at(atMs - this.#dice.whole(1, receiverSliceMs), () => sim.work(host, WORK_MS, receiverSliceMs))
    }
    sim.at(atMs, () => {
      if (this.#conditions.sender === 'member') void this.#services.get(sender)?.produce()
      if (senderSliceMs > 0) sim.work(sender, WORK_MS, senderSliceMs)
    })
    sim.at(atMs + 3 * this.#conditions.roundTripMs, () => sim.network(route(this.#conditions, 'slower')))
    if (clockStepMs !== 0) sim.at(atMs + 3000, () => sim.leapWallClock(sender, clockStepMs))
  }

  /** Returns when the last one is over. */
  #scheduleIncidents(loadMs: number): number {
    const { fault, faultAfterMs, faultMs, second, secondAfterMs } = this.#conditions
    const beginMs = loadMs + faultAfterMs
    const endMs = fault === 'none' ? beginMs + 1500 : this.#scheduleFault(beginMs, faultMs)
    if (second === 'none') return endMs
    if (second === 'again') return this.#scheduleFault(endMs + Math.abs(secondAfterMs), Math.min(faultMs, 7000))
    const secondMs = Math.max(beginMs + 1, endMs + secondAfterMs)
    const [host] = this.#roles.receivers
    this.#sim.at(secondMs, () => {
      if (second === 'mass-leave') return this.#massLeave()
      if (second === 'leave') return this.#services.get(host)?.end('leave')
      this.#seen.ends(this.#sim.cluster(host), second)
      if (second === 'restart') this.#start(host)
      else this.#sim[second](host)
    })
    return Math.max(endMs, secondMs)
  }

  /** Its traffic has its own measures, so that a trade for it covers no other traffic. The sender stays. */
  #massLeave(): void {
    const sim = this.#sim
    const others = firstHosts({ members: this.#conditions.members }).filter((host) => host !== this.#roles.sender)
    const before = { ...this.#membership }
    for (const host of others.slice(-Math.floor(0.75 * this.#conditions.members)))
      this.#services.get(host)?.end('leave')
    sim.at(sim.now + MASS_LEAVE_MS, () => {
      for (const [unit, total] of Object.entries(this.#membership)) {
        const count = total - before[unit]
        this.#seen.add(`${unit} of a mass leave`, count)
        this.#seen.add(unit, -count)
      }
    })
  }

  #scheduleFault(atMs: number, forMs: number): number {
    const sim = this.#sim
    const { sender, receivers } = this.#roles
    const choices = { sender: [sender], receiver: [receivers[0]], pair: sim.hosts.slice(0, 2), newcomer: ['late'] }
    const victims = choices[this.#conditions.victim]
    sim.at(atMs, () => {
      for (const host of victims) if (!this.#services.has(host)) this.#start(host)
      this.#disturb(victims, forMs)
    })
    sim.at(atMs + forMs, () => {
      sim.heal()
      this.#seen.repaired()
    })
    return atMs + forMs
  }

  #disturb(victims: readonly string[], forMs: number): void {
    const sim = this.#sim
    const others = sim.hosts.filter((host) => !victims.includes(host))
    const links = (options: LinkOptions): void => {
      for (const victim of victims) {
        for (const other of others) {
          sim.link(victim, other, options)
          sim.link(other, victim, options)
        }
      }
    }
    const { fault } = this.#conditions
    switch (fault) {
      case 'outage':
        return others.length > 0 ? sim.partition(victims) : undefined
      case 'firewall':
        if (others.length < 2) return
        sim.cut(victims, others.slice(1))
        return sim.cut(others.slice(1), victims)
      case 'one-way':
        return others.length > 0 ? sim.cut(others, victims) : undefined
      case 'pause':
        return victims.forEach((host) => sim.pause(host, forMs))
      case 'block':
        return victims.forEach((host) => sim.blockService(host, forMs))
      case 'loss':
      case 'slow-link':
        links(fault === 'loss' ? { loss: 0.15 } : { bytesPerSecond: 200_000 })
        return sim.at(sim.now + forMs, () => links({}))
    }
  }
}
