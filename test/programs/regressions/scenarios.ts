/**
 * Generates the scenarios of the comparison. Each has one incident, and traffic before and after it. Distances and
 * sizes are log-uniform, so that a race of a millisecond is as likely as an overlap of a second.
 */
import type { Scenario, Step } from '../../../sim/index.ts'
import { Dice } from '../../../sim/scenario/dice.ts'
import { firstHosts } from '../../../sim/scenario/scenario.ts'
import type { Call } from './service.ts'

interface Incident {
  readonly dice: Dice
  readonly atMs: number
  readonly hosts: readonly string[]
  /** The host whose process ends, if one does. */
  readonly subject: string
  /** The host that exchanges most traffic with the subject. */
  readonly peer: string
}

type Draw = (incident: Incident) => Step[]

const ENDINGS: Record<string, Draw> = {
  '': () => [],
  leave: (incident) => end(incident, 'leave'),
  crash: (incident) => end(incident, incident.dice.one(['crash', 'vanish'] as const)),
}

const DISTURBANCES: Record<string, Draw> = { '': () => [], stall, outage, loss }

const DRAWS = Object.entries(ENDINGS).flatMap(([ending, drawEnding]) =>
  Object.entries(DISTURBANCES).map(([disturbance, drawDisturbance]) => ({
    family: [ending, disturbance].filter(Boolean).join('+') || 'calm',
    draw: (incident: Incident) => [...drawDisturbance(incident), ...drawEnding(incident)],
  })),
)

/** Each way in which a process ends, with each disturbance. */
export const FAMILIES: readonly string[] = DRAWS.map(({ family }) => family)

/** The most bytes of one burst, over all its recipients. It bounds the cost of a scenario. */
const BURST_BYTES = 200_000

export function generate(family: string, seed: number): Scenario {
  const dice = new Dice(seed, 'regressions', family)
  const members = dice.chance(0.03) ? scaled(dice, 9, 50) : dice.whole(2, 5)
  const hosts = firstHosts({ members })
  const subject = dice.one(hosts)
  const peer = dice.one(hosts.filter((host) => host !== subject))
  const hasLease = dice.chance(0.4)
  const incident = { dice, atMs: dice.whole(2500, 3500) + (hasLease ? 3000 : 0), hosts, subject, peer }
  const steps = [
    ...(hasLease ? candidates(incident) : []),
    jobs(incident, peer, subject),
    ...(dice.chance(0.5) ? [jobs(incident, subject, peer)] : []),
    ...Array.from({ length: dice.whole(1, 3) }, () => traffic(incident)),
    ...DRAWS[FAMILIES.indexOf(family)].draw(incident),
  ]
  const latencyMs = dice.scaled(0.1, 20)
  return {
    seed,
    members,
    warm: members > 8 || dice.chance(0.5),
    settings: { profile: latencyMs < 2 && dice.chance(0.3) ? 'local' : 'lan' },
    thread: dice.chance(0.15),
    sealed: dice.chance(0.5),
    network: { latencyMs: [latencyMs, 2 * latencyMs] },
    steps: steps.toSorted((one, other) => one.atMs - other.atMs),
  }
}

function scaled(dice: Dice, atLeast: number, atMost: number): number {
  return Math.round(dice.scaled(atLeast, atMost))
}

/** Mostly before the incident, so that what begins then is under way. */
function near({ dice, atMs }: Incident): number {
  return atMs + (dice.chance(0.8) ? -1 : 1) * scaled(dice, 1, 2000)
}

function end({ dice, atMs, subject: host }: Incident, how: 'leave' | 'crash' | 'vanish'): Step[] {
  const restart = { atMs: atMs + scaled(dice, 1500, 10_000), do: 'restart', host } as const
  return [{ atMs, do: how, host }, ...(dice.chance(0.3) ? [restart] : [])]
}

function stall(incident: Incident): Step[] {
  const { dice, subject, peer, hosts } = incident
  const host = dice.one([peer, peer, peer, subject, dice.one(hosts)])
  const how = dice.one(['pause', 'pause', 'block-service'] as const)
  return [{ ...period(incident), do: how, host }]
}

function outage(incident: Incident): Step[] {
  const { dice, subject, peer } = incident
  const { atMs, forMs } = period(incident)
  const begin = dice.one<Step>([
    { atMs, do: 'cut', from: [subject], to: [peer] },
    { atMs, do: 'cut', from: [peer], to: [subject] },
    { atMs, do: 'partition', groups: [[subject]] },
    { atMs, do: 'partition', groups: [[peer]] },
  ])
  return [begin, { atMs: atMs + forMs, do: 'heal' }]
}

/** Random loss, or a slow link whose queue overflows. */
function loss(incident: Incident): Step[] {
  const { dice, subject, peer } = incident
  const atMs = near(incident)
  const untilMs = atMs + scaled(dice, 1000, 15_000)
  const options = dice.chance(0.7) ? { loss: dice.scaled(0.01, 0.4) } : { bytesPerSecond: scaled(dice, 1e5, 1e7) }
  return [
    { from: subject, to: peer },
    { from: peer, to: subject },
  ].flatMap((link): Step[] => [
    { atMs, do: 'link', ...link, options },
    { atMs: untilMs, do: 'link', ...link, options: {} },
  ])
}

/** It lasts beyond the incident, and is mostly too short for a removal. */
function period(incident: Incident): { atMs: number; forMs: number } {
  const { dice } = incident
  const atMs = near(incident)
  const beyondMs = dice.chance(0.75) ? scaled(dice, 50, 1500) : scaled(dice, 1500, 20_000)
  return { atMs, forMs: Math.max(0, incident.atMs - atMs) + beyondMs }
}

/** Small requests for large results, whose work ends shortly before the incident or is still in progress. */
function jobs({ dice, atMs }: Incident, host: string, to: string): Step {
  const count = scaled(dice, 1, 50)
  const replyBytes = scaled(dice, BURST_BYTES / 10 / count, BURST_BYTES / count)
  const earlierMs = dice.whole(1000, 2000)
  const workMs = earlierMs + (dice.chance(0.7) ? 1 : -1) * scaled(dice, 1, 1000)
  return { atMs: atMs - earlierMs, do: 'call', host, with: { kind: 'ask', to, count, bytes: 10, replyBytes, workMs } }
}

function candidates({ dice, hosts, subject, peer }: Incident): Step[] {
  const call: Call = { kind: 'lease', voters: hosts.slice(0, dice.one([3, 5])), leaseMs: dice.whole(1000, 3000) }
  // The subject is first, so it usually holds the lease.
  return [
    { atMs: 100, do: 'call', host: subject, with: call },
    { atMs: 3400, do: 'call', host: peer, with: call },
  ]
}

function traffic(incident: Incident): Step {
  const { dice, hosts, subject, peer } = incident
  const [host, to] = dice.one([[subject, peer], [peer, subject], [peer, subject], dice.some(hosts, 2)])
  const kind = dice.one(['ask', 'send', 'publish', 'publish', 'broadcast'] as const)
  const count = scaled(dice, 1, kind === 'broadcast' ? 10 : 50)
  const size = (recipients = 1): number => {
    const most = BURST_BYTES / count / recipients
    return scaled(dice, dice.chance(0.5) ? 10 : most / 10, most)
  }
  const calls: Record<typeof kind, () => Call> = {
    ask: () => ({
      kind: 'ask',
      to,
      count,
      bytes: size(),
      replyBytes: size(),
      workMs: dice.chance(0.3) ? 0 : scaled(dice, 10, 5000),
    }),
    send: () => ({ kind: 'send', to, count, bytes: size() }),
    publish: () => ({ kind: 'publish', count, bytes: size(hosts.length - 1) }),
    broadcast: () => ({ kind: 'broadcast', count, bytes: scaled(dice, 10, 800) }),
  }
  return { atMs: near(incident), do: 'call', host, with: calls[kind]() }
}
