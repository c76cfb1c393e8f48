/** The faults of a run as labelled periods. */
import { cutWords } from '../network/firewall.ts'
import { STOP_SIGNALS } from '../process/signals.ts'
import type { StepPeriod } from '../record/periods.ts'
import { actionOf } from '../scenario/actions.ts'
import { needsFinalHeal } from '../scenario/final-heal.ts'
import { namedIn } from '../scenario/scenario.ts'
import { enumerated, linkText, sentence } from '../scenario/sentences.ts'
import type { Cause } from './causes.ts'
import { type Event, isAboutProcess, KIND } from './events.ts'
import type { History, RecordedHost } from './history.ts'
import type { Leave } from './leaves.ts'
import { fitted } from './svg.ts'
import { durationText, hostsText, shortened, shortHostsText } from './words.ts'

/** Something that was done to the cluster, with what undid it. */
export interface Band {
  readonly kind: 'down' | 'leave' | 'still' | 'split' | 'link' | 'point' | 'quiet' | 'failure'
  readonly cause: Cause
  readonly fromMs: number
  /** The same for what has no length. */
  readonly toMs: number
  /** It still lasts at the end of the run. */
  readonly isOpen?: boolean
  readonly label: string
  /** The sentences of its steps, which the label abbreviates. */
  readonly tooltip?: string | undefined
  /** The same without names, such as `crashed` or `split 2 | 4`. */
  readonly what: string
  /** Whose processes ended or stood still, by number. */
  readonly hosts: readonly number[]
  /** Those, and the other hosts that its step names. */
  readonly named: readonly number[]
  /** Of a leave: how it went. */
  readonly leave?: Pick<Leave, 'isAnnounced' | 'ending' | 'isInterrupted'>
  /** Of a signal or a process's end that is part of a leave: when that began. */
  readonly leaveMs?: number | undefined
}

/** Characters in the label of a band. */
const MOST_LABEL = 40
/** And in the name of each side of a split. */
const MOST_SIDE = 20
/** When the faults end, steps of these kinds restore the network. Any other step at that time is the last fault. */
const RESTORED: ReadonlySet<StepPeriod['step']['do']> = new Set(['network', 'translate', 'forward'])

export function bandsOf(
  { hosts, backends, endings, signals, scenario, quietMs = Infinity, failure }: History,
  periods: readonly StepPeriod[],
  leaves: readonly Leave[],
  events: readonly Event[],
  endMs: number,
): readonly Band[] {
  const numbers = new Map(hosts.map(({ name }, host) => [name, host]))
  const numbered = (names: readonly string[]): readonly number[] => names.flatMap((name) => numbers.get(name) ?? [])
  /** By name: the index of the period in which the host was added. */
  const additions = new Map(periods.flatMap(({ step }, index) => (step.do === 'add' ? [[step.host, index]] : [])))
  const leavesByHost = Map.groupBy(leaves, ({ host }) => host)
  const bands = [...leaves.map((leave) => leaveBand(leave, endMs)), ...downs(endings, leaves, events, endMs)]
  for (const [index, { step, fromMs, toMs }] of periods.entries()) {
    if ((fromMs === quietMs && RESTORED.has(step.do)) || fromMs > endMs) continue
    const add = (kind: Band['kind'], label: string, host?: string, what = label): void =>
      void bands.push({
        kind,
        cause: actionOf(step),
        label,
        tooltip: shortened(sentence(step)),
        what,
        fromMs,
        toMs: kind === 'point' ? fromMs : Math.min(toMs, endMs),
        isOpen: kind !== 'point' && toMs > endMs,
        hosts: numbered(host === undefined ? [] : [host]),
        named: numbered(namedIn(step).map((named) => named.host)),
      })
    switch (step.do) {
      case 'partition': {
        const shared = step.shared ?? []
        const parted = new Set([...step.groups.flat(), ...shared])
        const exists = (name: string): boolean => (periods[additions.get(name) ?? index] as StepPeriod).fromMs <= fromMs
        const rest = [...numbers.keys().filter((name) => !parted.has(name) && exists(name))]
        const sides = [...step.groups, rest].filter((side) => side.length > 0)
        const reached = shared.length === 0 ? '' : `, all reach ${sideText(shared, backends)}`
        add(
          'split',
          `split ${sides.map((side) => sideText(side, backends)).join(' | ')}${reached}`,
          undefined,
          `split ${sides.map(({ length }) => length).join(' | ')}`,
        )
        break
      }
      case 'cut':
        add(
          'split',
          [
            `cut ${hostsText(step.from)} ${step.both === true ? '↔' : '→'} ${hostsText(step.to)}`,
            ...cutWords({ ...step, both: false }),
          ].join(', '),
        )
        break
      case 'hold':
        add('link', `held ${hostsText(step.from)} → ${hostsText(step.to)}`)
        break
      case 'replay':
        add('link', 'replay attack')
        break
      case 'link':
        if (linkText(step.options) === '') break
        add('link', brief(`${step.from} → ${step.to} ${linkText(step.options)}`))
        break
      case 'network':
        if (linkText(step.options) === '') break
        add(
          'link',
          step.uplink === undefined ? brief(`every link ${linkText(step.options)}`) : 'slow uplink',
          step.uplink,
        )
        break
      case 'pause':
        add('still', step.suspend === true ? 'suspended' : 'paused', step.host)
        break
      case 'block':
        add('still', 'blocked', step.host)
        break
      case 'block-service':
        if (step.byMs !== undefined) add('link', 'service slow', step.host)
        else if (step.sliceMs === undefined) add('still', 'computing', step.host)
        else add('link', 'working in slices', step.host)
        break
      case 'busy':
        add('link', 'busy', step.host)
        break
      case 'full-disk':
        add('link', 'disk full', step.host)
        break
      case 'slow-disk':
        add('link', 'disk slow', step.host)
        break
      case 'disconnect':
        if (step.failover === true)
          add(step.forMs === 0 ? 'point' : 'link', step.silent === true ? 'silent failover' : 'failover', step.host)
        else if (step.reset === true) add('point', 'connections reset', step.host)
        else add('split', 'disconnected', step.host)
        break
      case 'addresses':
        // Those of the start are no change, and would give every host a row of its own.
        if (step.atMs > 0) add('point', 'readdressed', step.host)
        break
      case 'translate':
        add('point', step.router === undefined ? 'no longer behind NAT' : 'behind NAT', step.host)
        break
      case 'forward':
        add('point', brief(`${step.address} → ${step.hosts.length === 0 ? 'nowhere' : hostsText(step.hosts)}`))
        break
      case 'add':
        add('point', 'added', step.host)
        break
      case 'leap':
        add('point', `clock ${step.byMs < 0 ? 'back' : 'ahead'}`, step.host)
        break
      case 'drift':
        if (step.perMillion !== 0) add('link', `${step.host} clock drifts`)
        break
      case 'leave':
      case 'crash':
      case 'exit':
      case 'vanish':
      case 'restart':
        // The leaves, and the ends and starts of the processes, are drawn.
        break
      case 'heal':
        // It ends the bands of partitions and cuts.
        break
      default:
        step satisfies never
    }
  }
  for (const { atMs, host, signal } of signals) {
    const own = numbered([host])
    const leave = leavesByHost.get(own[0] ?? -1)?.find(({ fromMs, toMs }) => fromMs <= atMs && atMs <= toMs)
    const leaveMs = STOP_SIGNALS.has(signal) ? leave?.fromMs : undefined
    // The pause between these two is the fault.
    const cause = signal === 'SIGSTOP' || signal === 'SIGCONT' ? 'remark' : 'signal'
    bands.push({ ...point('point', cause, `got ${signal}`, atMs, own), what: signal, leaveMs })
  }
  const quiet = scenario !== undefined && needsFinalHeal(scenario) ? 'healed, no more faults' : 'no more faults'
  if (quietMs <= endMs) bands.push(point('quiet', 'remark', quiet, quietMs))
  if (failure !== undefined) bands.push(point('failure', 'remark', 'FAILED', endMs))
  return joined(bands, hosts)
}

function point(kind: Band['kind'], cause: Cause, label: string, atMs: number, hosts: readonly number[] = []): Band {
  return { kind, cause, label, what: label, fromMs: atMs, toMs: atMs, hosts, named: hosts }
}

function leaveBand({ host, fromMs, toMs, graceMs, ...leave }: Leave, endMs: number): Band {
  const label = graceMs === undefined ? 'leaving' : `stopping, ${durationText(graceMs)} of grace`
  const start = point('leave', graceMs === undefined ? 'leave' : 'stop', label, fromMs, [host])
  return { ...start, toMs: Math.min(toMs, endMs), isOpen: toMs > endMs, leave }
}

/** The times in which no process ran on a host. */
function downs(
  endings: readonly string[],
  leaves: readonly Leave[],
  events: readonly Event[],
  endMs: number,
): readonly Band[] {
  const completed = leaves.filter(({ ending, isInterrupted }) => ending !== undefined && !isInterrupted)
  const leaveStarts = new Map(completed.map(({ host, fromMs, toMs, ending }) => [`${host} ${toMs} ${ending}`, fromMs]))
  /** By host: the time of its next start. The walk goes backwards. */
  const startsMs = new Map<number, number>()
  const bands: Band[] = []
  let ended = endings.length
  for (const { kind, atMs, observer } of events.filter((event) => isAboutProcess(event.kind)).reverse()) {
    if (kind !== KIND.end) {
      startsMs.set(observer, atMs)
      continue
    }
    const [toMs, isOpen] = [startsMs.get(observer) ?? endMs, !startsMs.has(observer)]
    const how = endings[--ended] ?? 'ended'
    const lasts = toMs > atMs || isOpen
    const label = lasts || how === 'restarted' ? how : `${how} and restarted`
    const leaveMs = leaveStarts.get(`${observer} ${atMs} ${how}`)
    bands.push({ ...point(lasts ? 'down' : 'point', 'end', label, atMs, [observer]), toMs, isOpen, leaveMs })
  }
  return bands.reverse()
}

/** Members by name where that is short. Backends always are, since the outcome of a split depends on who reaches them. */
function sideText(names: readonly string[], backends: readonly string[]): string {
  const members = names.filter((name) => !backends.includes(name))
  const text = shortHostsText(members)
  const named = text.length <= MOST_SIDE ? text : members.length === 1 ? fitted(text) : `${members.length} members`
  return [named, enumerated(names.filter((name) => backends.includes(name)).map(fitted))]
    .filter((part) => part !== '')
    .join(' + ')
}

/** The beginning of what a link does, where it says more than a label can hold; the sentences of the scenario have all of it. */
function brief(words: string): string {
  return words.length <= MOST_LABEL ? words : `${words.slice(0, MOST_LABEL).replace(/[ ,(]+[^ ]*$/, '')} …`
}

/** What happens to many hosts at once is one band. */
function joined(bands: readonly Band[], hosts: readonly RecordedHost[]): readonly Band[] {
  const groups = Map.groupBy(bands, ({ kind, fromMs, toMs, isOpen, label, leave, leaveMs }) =>
    JSON.stringify([kind, fromMs, toMs, isOpen, label, leave, leaveMs]),
  )
  return Array.from(groups.values(), (same): Band => {
    const first = same[0] as Band
    const all = [...new Set(same.flatMap((band) => band.hosts))]
    return {
      ...first,
      tooltip: first.tooltip && same.map((band) => band.tooltip).join('\n'),
      hosts: all,
      named: [...new Set(same.flatMap((band) => band.named))],
      label: `${hostsText(all.map((host) => hosts[host]?.name ?? ''))} ${first.label}`.trim(),
    }
  }).sort((one, other) => one.fromMs - other.fromMs || other.toMs - one.toMs)
}
