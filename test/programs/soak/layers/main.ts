/**
 * Real processes use topics, presence, a lease and the thread together, beside members of the last release, under kills, freezes,
 * blocked event loops, partitions, broken links and a slow uplink:
 * `node dist/test/programs/soak/layers/main.js [--seconds 1200] [--seed 1]`. It needs root, for a network namespace.
 */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { loadavg } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Dice } from '../../../../sim/scenario/dice.ts'
import { LAST_RELEASE, rootOf } from '../../../compatibility/builds.ts'
import { ordinaryOptions } from '../../../ordinary.ts'
import { Namespaces, obstacle, removeOnSignal } from '../../hosts/namespaces.ts'
import { evidenceText, type Removal } from '../evidence.ts'
import { endProblems, leaseProblems, memoryTrend, type Report, type Snapshot, type Term } from './reports.ts'

/** Members are named like the pods of a StatefulSet, since voters need stable names. */
const nameOf = (ordinal: number) => `checkout-reconciliation-${ordinal}`
const NAMES = Array.from({ length: 10 }, (_, ordinal) => nameOf(ordinal))
/** The others run the last release. */
const CURRENT = [0, 1, 3, 4, 6].map(nameOf)
const ROOTS = NAMES.map((name) => rootOf(CURRENT.includes(name) ? 'current' : LAST_RELEASE))
const SEEDS = [0, 1, 8].map(nameOf)
const VOTERS = [0, 1, 2].map(nameOf)
/** Never restarted, so that their memory can be followed. The first has a thread. */
const LONG_LIVED = [0, 4].map(nameOf)
const INLINE = [4, 5, 8, 9].map(nameOf)
const SPACE = 'soak'
const RECOVERY_MS = 60_000
/** By then, the removals that earlier faults have caused are over. */
const SETTLED_MS = 6000
/** Just above what the manual requires, and below what a member publishes. */
const UPLINK = '1400kbit'
/** Shorter runs are all warm-up, so their memory is not judged. */
const MEMORY_FROM_SECONDS = 600
const GROWTH_LIMITS = { liveBytes: 1.15, residentBytes: 1.25 }

const { values } = parseArgs({
  options: { seconds: { type: 'string', default: '1200' }, seed: { type: 'string', default: '1' } },
})
const seconds = Number(values.seconds)
const dice = new Dice(Number(values.seed), 'soak')
const hostOf = (name: string) => `127.0.0.${NAMES.indexOf(name) + 2}`

class Soak {
  readonly problems: string[] = []
  readonly #spaces: Namespaces
  readonly #processes = new Map<string, ChildProcess>()
  /** Key: process ID and token. */
  readonly #terms = new Map<string, Term>()
  readonly #killed: string[] = []
  readonly #tally: Record<string, number> = {}
  readonly #samples = new Map<string, Snapshot[]>(LONG_LIVED.map((name) => [name, []]))

  /** The only fault in effect, if that must get nobody removed. */
  #harmless: string | undefined
  /** Removals during that fault, with their places in {@link problems}. */
  readonly #unexplained = new Map<number, Removal>()

  constructor(spaces: Namespaces) {
    this.#spaces = spaces
  }

  async run() {
    for (const name of NAMES) await this.#start(name)
    const endAt = performance.now() + 1000 * seconds
    while (performance.now() < endAt) {
      // A second fault on another member overlaps the first in every third round.
      const [one, other] = dice.some(NAMES, 2)
      const overlaps = dice.chance(1 / 3)
      await Promise.all([
        this.#fault(one, !overlaps),
        overlaps && sleep(dice.whole(0, 2000)).then(() => this.#hostFault(other)),
      ])
      await sleep(dice.whole(500, 4000))
      await this.#explainRemovals()
      for (const [name, samples] of this.#samples) samples.push(await this.#snapshot(name))
    }
    for (const child of this.#processes.values()) child.send({ type: 'rest' })
    await this.#judgeEnd()
    this.#judgeMemory()
    this.problems.push(...leaseProblems([...this.#terms.values()]))
    console.log(`${this.#terms.size} lease terms;`, this.#tally)
  }

  async #start(name: string) {
    const options = {
      name,
      host: hostOf(name),
      seeds: SEEDS.map(hostOf),
      ...ordinaryOptions(name),
      ...(!INLINE.includes(name) && { thread: true }),
    }
    const child = this.#spaces.spawn(SPACE, '../soak/layers/member.js', [
      ROOTS[NAMES.indexOf(name)],
      JSON.stringify(options),
      ...VOTERS,
    ])
    this.#processes.set(name, child)
    child.on('message', (report: Report) => {
      if (report.type === 'term') this.#terms.set(`${child.pid} ${report.term.token}`, report.term)
      else if (report.type === 'violation') this.problems.push(`${name} ${report.text}`)
      else if (report.type === 'removed') this.#onRemoved(report.removal)
      else if (report.type === 'warning') this.#count(report.code)
      else child.emit(report.type, report)
    })
    child.on('exit', (code) => child.killed || this.problems.push(`${name} exited by itself with ${code}`))
    await once(child, 'started', { signal: AbortSignal.timeout(RECOVERY_MS) })
  }

  async #snapshot(name: string): Promise<Snapshot> {
    const child = this.#processes.get(name) as ChildProcess
    child.send({ type: 'snapshot' })
    return (await once(child, 'snapshot', { signal: AbortSignal.timeout(RECOVERY_MS) }))[0].snapshot
  }

  #count(what: string) {
    this.#tally[what] = (this.#tally[what] ?? 0) + 1
  }

  #onRemoved(removal: Removal) {
    if (this.#harmless === undefined) return
    const { observer, name } = removal
    this.#unexplained.set(this.problems.length, removal)
    const atSeconds = Math.round(performance.now() / 1000)
    this.problems.push(
      `${observer} removed ${name} during ${this.#harmless}, at ${atSeconds} s and a load of ${loadavg()[0]}`,
    )
  }

  /** A victim records a stall only when it is over, so it is asked after the fault. */
  async #explainRemovals() {
    for (const [index, removal] of this.#unexplained) {
      const { incidents } = await this.#snapshot(removal.name)
      this.problems[index] += `: ${evidenceText(removal, incidents)}`
    }
    this.#unexplained.clear()
  }

  #fault(name: string, isAlone: boolean) {
    const kind = dice.one(['host', 'host', 'host', 'host', 'partition', 'partition', 'link', 'link', 'uplink'])
    if (kind === 'link') return this.#breakLink(name, isAlone)
    if (kind === 'uplink') return this.#slowUplink(dice.one(CURRENT), isAlone)
    return kind === 'host' ? this.#hostFault(name) : this.#partition(name)
  }

  async #endure(fault: string, isAlone: boolean) {
    await sleep(SETTLED_MS)
    if (isAlone) this.#harmless = fault
    await sleep(dice.whole(2000, 12_000))
    this.#harmless = undefined
  }

  async #breakLink(name: string, isAlone: boolean) {
    this.#count('broken links')
    const peer = dice.one(NAMES.filter((other) => other !== name))
    const directions = [
      [name, peer],
      [peer, name],
    ].slice(0, dice.whole(1, 2))
    const size = dice.one(['', '', 'meta length > 1000'])
    this.#spaces.rules(SPACE, [
      'add table ip link',
      'add chain ip link in { type filter hook input priority 0; }',
      ...directions.map(
        ([from, to]) => `add rule ip link in ip saddr ${hostOf(from)} ip daddr ${hostOf(to)} ${size} drop`,
      ),
    ])
    await this.#endure(`a broken link between ${name} and ${peer}`, isAlone)
    this.#spaces.rules(SPACE, ['delete table ip link'])
  }

  async #slowUplink(name: string, isAlone: boolean) {
    this.#count('slow uplinks')
    const commands = [
      'tc qdisc add dev lo root handle 1: htb',
      `tc class add dev lo parent 1: classid 1:2 htb rate ${UPLINK} quantum 1500`,
      `tc filter add dev lo parent 1: protocol ip u32 match ip src ${hostOf(name)} flowid 1:2`,
    ]
    this.#spaces.inside(SPACE, commands.join(' && '))
    await this.#endure(`the slow uplink of ${name}`, isAlone)
    this.#spaces.inside(SPACE, 'tc qdisc del dev lo root')
  }

  async #partition(name: string) {
    this.#count('partitions')
    const side = `{ ${[...new Set([name, ...dice.some(NAMES, dice.whole(0, 2))])].map(hostOf).join(', ')} }`
    this.#spaces.rules(SPACE, [
      'add table ip split',
      'add chain ip split in { type filter hook input priority 0; }',
      `add rule ip split in ip saddr ${side} ip daddr != ${side} drop`,
      `add rule ip split in ip saddr != ${side} ip daddr ${side} drop`,
    ])
    await sleep(dice.whole(1000, 15_000))
    this.#spaces.rules(SPACE, ['delete table ip split'])
  }

  async #hostFault(name: string) {
    const child = this.#processes.get(name) as ChildProcess
    const fault = dice.one(
      LONG_LIVED.includes(name) ? ['freezes', 'blocks'] : ['freezes', 'blocks', 'kills', 'kills', 'leaves'],
    )
    const forMs = dice.whole(300, 9000)
    this.#count(fault)
    if (fault === 'blocks') {
      child.send({ type: 'block', forMs })
      return sleep(forMs)
    }
    if (fault === 'freezes') {
      // Unlike child.kill(), this leaves `killed` false.
      process.kill(child.pid as number, 'SIGSTOP')
      await sleep(forMs)
      return void process.kill(child.pid as number, 'SIGCONT')
    }
    if (fault === 'kills') this.#killed.push((await this.#snapshot(name)).instance)
    child.kill(fault === 'kills' ? 'SIGKILL' : 'SIGTERM')
    await Promise.all([once(child, 'exit'), sleep(forMs)])
    await this.#start(name)
  }

  async #judgeEnd() {
    const deadline = performance.now() + RECOVERY_MS
    for (;;) {
      await sleep(2000)
      const finals = new Map(await Promise.all(NAMES.map(async (name) => [name, await this.#snapshot(name)] as const)))
      const problems = endProblems(finals, this.#killed)
      for (const [name, { members, replies }] of finals)
        if (members !== NAMES.toSorted().join() || replies === 0)
          problems.push(`${name} lists ${members}, and got ${replies} replies`)
      if (problems.length > 0 && performance.now() < deadline) continue
      this.problems.push(...problems)
      for (const name of LONG_LIVED) {
        const { received, gaps, presence } = finals.get(name) as Snapshot
        console.log(`${name}: ${received} messages, ${gaps} gaps, ${presence.length} presence entries`)
      }
      return
    }
  }

  #judgeMemory() {
    for (const [name, samples] of seconds < MEMORY_FROM_SECONDS ? [] : this.#samples) {
      for (const kind of ['liveBytes', 'residentBytes'] as const) {
        const [early, late] = memoryTrend(samples.map((sample) => sample[kind] / 2 ** 20))
        const trend = `${name}: ${kind} went from ${early.toFixed(1)} to ${late.toFixed(1)} MiB`
        console.log(trend)
        if (late > GROWTH_LIMITS[kind] * early) this.problems.push(trend)
      }
    }
  }
}

const reason = obstacle()
if (reason === undefined) {
  removeOnSignal()
  const spaces = new Namespaces(0)
  const soak = new Soak(spaces)
  try {
    spaces.add(SPACE)
    await soak.run()
  } finally {
    await spaces.close()
    console.log(soak.problems.map((problem) => `FAILED: ${problem}`).join('\n'))
  }
  if (soak.problems.length > 0) process.exitCode = 1
  else console.log('Passed.')
} else throw new Error(`This check cannot run: ${reason}`)
