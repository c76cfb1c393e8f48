/**
 * The faults of a command line, such as `--crash 3@20s`, as steps of a scenario. Hosts given by number or share are drawn by the seed,
 * each kind and time from its own stream, so that one more fault does not shift the others.
 */
import { sample } from '../../src/protocol/tools/random.ts'
import { fork } from '../kernel/random.ts'
import { CUT_PROTOCOLS, type CutOptions } from '../network/firewall.ts'
import { firstHosts, type Step } from '../scenario/scenario.ts'
import { type Argument, blaming, data, time, UsageError } from '../../src/cli/command.ts'
import { withFullDurations } from './overlaps.ts'

type FaultName = 'partition' | 'cut' | 'crash' | 'exit' | 'vanish' | 'leave' | 'restart' | 'move' | 'add' | 'pause' | 'block' | 'block-service' | 'slow-service' | 'busy'

interface Fault {
  readonly name: FaultName
  /** Hosts or groups, as typed. */
  readonly whom: string
  readonly fromMs: number
  readonly untilMs: number
  /** The whole argument, as typed. */
  readonly argument: string
  /** Only a partition has any. */
  readonly shared?: readonly string[]
  /** Only a cut has any. */
  readonly options?: CutOptions
  /** Only a slow service has one. */
  readonly delay?: { readonly byMs: number; readonly share?: unknown }
}

type FaultArgument = Argument & { readonly form: string; readonly repeats: true; readonly read: (text: string) => Fault }

/** Key: argument. */
export const FAULTS: Readonly<Record<FaultName, FaultArgument>> = {
  partition: withOptions(sharedIn, fault('partition', '<groups>@<from>..<until>', '50/50@30s..90s', 'isolates the groups from one another and from all other members. One group is <hosts>: 2, 30% or m0,m1. Several have slashes between them, and are names or proportions of the unnamed hosts: m0,m1/m2 or 50/50. Hosts that every side still reaches may follow the times, as in @30s..90s,shared=db,cache')),
  cut: withOptions(cutOptionsIn, fault('cut', '<group>/<group>@<from>..<until>', 'm0/m1,m2@30s..60s', 'drops traffic from the first group to the second, one way only. Options may follow the times, as in @30s..60s,stateful,tcp: both, stateful, reject, and tcp or udp. A group is names, or a proportion of the unnamed hosts: 1/3 cuts a quarter from the rest, and m0/1 cuts m0 from all others')),
  crash: fault('crash', '<hosts>@<time>', '3@20s', 'kills processes; their hosts reply with ICMP port unreachable. In <hosts>, a number is a count of random hosts, so write m1 for that host'),
  exit: fault('exit', '<hosts>@<time>', '1@20s', 'processes exit without leaving; their members send an exit notice'),
  vanish: fault('vanish', '<hosts>@<time>', 'm3,m4@20s', 'machines disappear silently'),
  leave: fault('leave', '<hosts>@<time>', '10%@20s', 'members leave gracefully'),
  restart: fault('restart', '<hosts>@<time>', '3@40s', 'restarts processes: those that are down, or any if none is'),
  move: fault('move', '<hosts>@<time>', '1@40s', 'as --restart, at new addresses'),
  add: fault('add', '<number>@<time>', '5@20s', 'new members start'),
  pause: fault('pause', '<hosts>@<from>..<until>', '2@10s..15s', 'pauses processes'),
  block: fault('block', '<hosts>@<from>..<until>', '2@10s..15s', 'sends and receives wait while timers run'),
  'block-service': fault('block-service', '<hosts>@<from>..<until>', '2@10s..15s', 'blocks event loops; without --thread, this is a pause'),
  'slow-service': withDelay(fault('slow-service', '<hosts>@<from>..<until>,<delay>', 'm1@10s..60s,3s', 'requests from other hosts reach the services late, while their members stay healthy. A share of the requests may follow, as in m1@10s..60s,3s,20%')),
  busy: fault('busy', '<hosts>@<from>..<until>', '50%@10s..60s', 'overloads machines, so that processes wake late'),
}

function fault(name: FaultName, form: string, example: string, what: string): FaultArgument {
  const read = (text: string): Fault => {
    const at = text.lastIndexOf('@')
    const ends = text.slice(at + 1).split('..')
    if (at < 1 || ends.length !== form.split('..').length) throw new UsageError(`must be ${form}, such as ${example}`)
    const [fromMs = NaN, untilMs = fromMs] = ends.map(time)
    if (untilMs < fromMs) throw new UsageError('must not end before it begins')
    return { name, whom: text.slice(0, at).trim(), fromMs, untilMs, argument: `--${name} ${text}` }
  }
  return { form, what, example, repeats: true, read }
}

function sharedIn(text: string): Partial<Fault> {
  const [, hosts] = /^\s*shared=(.+)$/.exec(text) ?? []
  if (hosts === undefined) throw new UsageError('may end only in the hosts that every side reaches, such as shared=db,cache')
  return { shared: namesIn(hosts) }
}

function cutOptionsIn(text: string): Partial<Fault> {
  return { options: namesIn(text.toLowerCase()).reduce(withCutOption, {}) }
}

/** `readOptions` gets what follows the times and a comma, if anything does. */
function withOptions(readOptions: (text: string) => Partial<Fault>, plain: FaultArgument): FaultArgument {
  const readPlain: (text: string) => Fault = plain.read
  const read = (text: string): Fault => {
    const comma = text.indexOf(',', text.lastIndexOf('@'))
    if (comma === -1 || !text.includes('@')) return readPlain(text)
    const options = readOptions(text.slice(comma + 1))
    const period = readPlain(text.slice(0, comma))
    return { ...period, ...options, argument: `--${period.name} ${text}` }
  }
  return { ...plain, read }
}

function withDelay(plain: FaultArgument): FaultArgument {
  const readPlain: (text: string) => Fault = plain.read
  const read = (text: string): Fault => {
    const comma = text.indexOf(',', text.lastIndexOf('@'))
    const [delay = '', share, ...more] = text.slice(comma + 1).split(',')
    if (comma === -1 || more.length > 0) throw new UsageError(`must be ${plain.form}, such as ${plain.example}`)
    const period = readPlain(text.slice(0, comma))
    return { ...period, delay: { byMs: time(delay), ...(share === undefined ? {} : { share: data(share) }) }, argument: `--slow-service ${text}` }
  }
  return { ...plain, read }
}

function withCutOption(options: CutOptions, word: string): CutOptions {
  if (word === 'both' || word === 'stateful' || word === 'reject') return { ...options, [word]: true }
  const protocol = CUT_PROTOCOLS.find((one) => one === word)
  if (protocol !== undefined && options.protocol === undefined) return { ...options, protocol }
  throw new UsageError('may end only in the options both, stateful, reject, and either tcp or udp')
}

/**
 * The steps in the order of their times, each with the argument that it comes from. Only who runs can crash, and who is down restarts
 * first, so the faults are taken in their order too.
 */
export function placed(faults: readonly Fault[], members: number, seed: number): readonly (readonly [step: Step, argument: string])[] {
  const hosts = new Hosts(members, seed)
  const steps = faults.toSorted((one, other) => one.fromMs - other.fromMs)
    .flatMap((one) => blaming(one.argument, () => hosts.steps(one)).map((step) => ({ step, argument: one.argument, untilMs: one.untilMs })))
    .toSorted((one, other) => one.step.atMs - other.step.atMs)
  return withFullDurations(steps).map(({ step, argument }) => [step, argument])
}

/** A partition replaces the one before it, and its end is that of all partitions and cuts. */
const OVERLAP = 'a partition may not overlap another or a cut; one partition can have many groups'

/** Of hosts: so many, or a share of all. */
const NUMBER = /^\d+(?:(?:\.\d+)?%)?$/

function namesIn(list: string): readonly string[] {
  return list.match(/[^\s,;]+/g) ?? [list]
}

function unshared(hosts: readonly string[], { shared = [] }: Fault): readonly string[] {
  return hosts.filter((host) => !shared.includes(host))
}

class Hosts {
  readonly #all: string[]
  readonly #down = new Set<string>()
  readonly #seed: number
  /** When the latest partition is over, and the latest cut. */
  #partitionEndsMs = 0
  #cutEndsMs = 0

  constructor(members: number, seed: number) {
    this.#all = [...firstHosts({ members })]
    this.#seed = seed
  }

  steps(fault: Fault): readonly Step[] {
    const { name, whom, fromMs: atMs, untilMs } = fault
    switch (name) {
      case 'partition': {
        const { shared } = fault
        const [up, all] = [unshared(this.#up, fault), unshared(this.#all, fault)]
        const groups = NUMBER.test(whom) ? [this.#chosen(fault, up)] : this.#groups(fault)
        if (groups.length === 1 && groups.flat().length >= (NUMBER.test(whom) ? up : all).length) throw new UsageError('separates nobody; choose fewer hosts, or two groups such as 50/50')
        if (atMs < Math.max(this.#partitionEndsMs, this.#cutEndsMs)) throw new UsageError(OVERLAP)
        this.#partitionEndsMs = untilMs
        // The last group is "all others" if everybody is in one. A host that is also shared stays, so that it is refused.
        const isLastTheRest = groups.flat().length >= all.length && unshared(groups.flat(), fault).length === groups.flat().length
        return [{ atMs, do: name, groups: isLastTheRest ? groups.slice(0, -1) : groups, ...(shared && { shared }) }, { atMs: untilMs, do: 'heal' }]
      }
      case 'cut': {
        const [from, to, ...more] = this.#groups(fault)
        if (from === undefined || to === undefined || more.length > 0) throw new UsageError('must be two groups, such as m0/m1,m2')
        if (atMs < this.#partitionEndsMs) throw new UsageError(OVERLAP)
        this.#cutEndsMs = Math.max(this.#cutEndsMs, untilMs)
        return [{ atMs, do: name, from, to, ...fault.options }, { atMs: untilMs, do: 'heal', groups: [from, to] }]
      }
      case 'crash':
      case 'exit':
      case 'vanish':
      case 'leave':
        return this.#chosen(fault, this.#up).map((host) => {
          this.#down.add(host)
          return { atMs, do: name, host }
        })
      case 'restart':
      case 'move':
        return this.#chosen(fault, this.#down.size > 0 ? [...this.#down] : this.#up).map((host) => {
          this.#down.delete(host)
          return { atMs, do: 'restart', host, ...(name === 'move' ? { newAddress: true } : {}) }
        })
      case 'pause':
      case 'block':
      case 'block-service':
      case 'busy':
        return this.#chosen(fault, this.#up).map((host) => ({ atMs, do: name, host, forMs: untilMs - atMs }))
      case 'slow-service':
        return this.#chosen(fault, this.#up).map((host) => ({ atMs, do: 'block-service', host, forMs: untilMs - atMs, ...fault.delay }) as Step)
      case 'add':
        if (!/^[1-9]\d{0,3}$/.test(whom)) throw new UsageError('must be 1 to 9999 new members')
        return Array.from({ length: Number(whom) }, () => {
          const host = `m${this.#all.length}`
          this.#all.push(host)
          return { atMs, do: name, host }
        })
      default:
        return name satisfies never
    }
  }

  get #up(): readonly string[] {
    return this.#all.filter((host) => !this.#down.has(host))
  }

  /** `m3,m4` are names; `3` and `10%` are drawn. Whether there are hosts of these names is for the scenario to check. */
  #chosen({ name, whom, fromMs }: Fault, from: readonly string[]): readonly string[] {
    if (!NUMBER.test(whom)) return namesIn(whom)
    const count = whom.endsWith('%') ? Math.round(Number(data(whom)) * this.#all.length) : Number(whom)
    if (!(count >= 1 && count <= from.length)) throw new UsageError(`needs ${count} hosts, and there are ${from.length} to choose from`)
    const drawn = new Set(sample(fork(this.#seed, 'command', name, fromMs), from, count, () => true))
    return this.#all.filter((host) => drawn.has(host))
  }

  /** `m0,m1/m2` are names; `50/50` are proportions of the others, in the order in which they were added. */
  #groups(fault: Fault): readonly (readonly string[])[] {
    const parts = fault.whom.split(/\s*\/\s*/).map((part) => (NUMBER.test(part) ? parseFloat(part) : namesIn(part)))
    const others = unshared(this.#all, fault).filter((host) => !parts.flat().includes(host))
    const sum = parts.reduce<number>((before, part) => before + (typeof part === 'number' ? part : 0), 0)
    let taken = 0
    return parts.map((part) => {
      if (typeof part !== 'number') return part
      const begin = taken
      taken += part
      return others.slice(Math.round((begin / sum) * others.length), Math.round((taken / sum) * others.length))
    })
  }
}
