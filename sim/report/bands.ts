/** The faults of a run as labelled periods. */
import { cutWords } from '../network/firewall.ts'
import type { StepPeriod } from '../record/periods.ts'
import { needsFinalHeal } from '../scenario/final-heal.ts'
import { enumerated, linkText, sentence } from '../scenario/sentences.ts'
import { type Event, isAboutProcess, KIND } from './events.ts'
import type { History, RecordedHost } from './history.ts'
import { fitted } from './svg.ts'
import { durationText, hostsText, shortened } from './words.ts'

/** Something that was done to the cluster, with what undid it. */
export interface Band {
  readonly kind: 'down' | 'still' | 'split' | 'link' | 'point' | 'quiet' | 'failure'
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
}

/** Characters in the label of a band. */
const MOST_LABEL = 40
/** And in the name of each side of a split. */
const MOST_SIDE = 18
/** When the faults end, steps of these kinds restore the network. Any other step at that time is the last fault. */
const RESTORED: ReadonlySet<StepPeriod['step']['do']> = new Set(['network', 'translate', 'forward'])

export function bandsOf(
  { hosts, backends, endings, signals, scenario, quietMs = Infinity, failure }: History,
  periods: readonly StepPeriod[],
  events: readonly Event[],
  endMs: number,
): readonly Band[] {
  const numberOf = (name: string): number => hosts.findIndex((host) => host.name === name)
  const bands = [...downs(endings, events, endMs)]
  for (const { step, fromMs, toMs } of periods) {
    if ((fromMs === quietMs && RESTORED.has(step.do)) || fromMs > endMs) continue
    const add = (kind: Band['kind'], label: string, host?: string, what = label): void =>
      void bands.push({
        kind,
        label,
        tooltip: shortened(sentence(step)),
        what,
        fromMs,
        toMs: kind === 'point' ? fromMs : Math.min(toMs, endMs),
        isOpen: kind !== 'point' && toMs > endMs,
        hosts: host === undefined ? [] : [numberOf(host)],
      })
    switch (step.do) {
      case 'partition': {
        const shared = step.shared ?? []
        const parted = new Set([...step.groups.flat(), ...shared])
        const rest = hosts.map(({ name }) => name).filter((name) => !parted.has(name))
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
        if (step.graceMs !== undefined) add('link', `stopping, ${durationText(step.graceMs)} of grace`, step.host)
        break
      case 'crash':
      case 'exit':
      case 'vanish':
      case 'restart':
        // The ends and starts of the processes are drawn.
        break
      case 'heal':
        // It ends the bands of partitions and cuts.
        break
      default:
        step satisfies never
    }
  }
  for (const { atMs, host, signal } of signals) {
    bands.push({
      kind: 'point',
      label: `got ${signal}`,
      what: signal,
      fromMs: atMs,
      toMs: atMs,
      hosts: [numberOf(host)],
    })
  }
  const quiet = scenario !== undefined && needsFinalHeal(scenario) ? 'healed, no more faults' : 'no more faults'
  if (quietMs <= endMs)
    bands.push({ kind: 'quiet', label: quiet, what: quiet, fromMs: quietMs, toMs: quietMs, hosts: [] })
  if (failure !== undefined)
    bands.push({ kind: 'failure', label: 'FAILED', what: 'FAILED', fromMs: endMs, toMs: endMs, hosts: [] })
  return joined(bands, hosts)
}

/** The times in which no process ran on a host. */
function downs(endings: readonly string[], events: readonly Event[], endMs: number): readonly Band[] {
  const lives = events.filter(({ kind }) => isAboutProcess(kind))
  let ended = 0
  return lives.flatMap(({ kind, atMs: fromMs, observer }, index): readonly Band[] => {
    if (kind !== KIND.end) return []
    const next = lives.find((later, place) => place > index && later.observer === observer)
    const [toMs, isOpen] = [next?.atMs ?? endMs, next === undefined]
    const how = endings[ended++] ?? 'ended'
    const label = toMs > fromMs || isOpen || how === 'restarted' ? how : `${how} and restarted`
    return [
      { kind: toMs > fromMs || isOpen ? 'down' : 'point', label, what: label, fromMs, toMs, isOpen, hosts: [observer] },
    ]
  })
}

/** Members by name where that is short. Backends always are, since the outcome of a split depends on who reaches them. */
function sideText(names: readonly string[], backends: readonly string[]): string {
  const members = names.filter((name) => !backends.includes(name))
  const text = hostsText(members, 2)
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
  const groups = new Map<string, Band[]>()
  for (const band of bands) {
    const key = `${band.kind} ${band.fromMs} ${band.toMs} ${band.isOpen} ${band.label}`
    groups.set(key, [...(groups.get(key) ?? []), band])
  }
  return [...groups.values()]
    .flatMap((same) => {
      const [first] = same
      if (first === undefined) return []
      const all = [...new Set(same.flatMap((band) => band.hosts))]
      const tooltip = first.tooltip && same.map((band) => band.tooltip).join('\n')
      return [
        {
          ...first,
          tooltip,
          hosts: all,
          label: `${hostsText(all.map((host) => hosts[host]?.name ?? ''))} ${first.label}`.trim(),
        },
      ]
    })
    .toSorted((one, other) => one.fromMs - other.fromMs || other.toMs - one.toMs)
}
