/** Measures one cluster inside its own namespaces. main.ts starts it and paces it over IPC. */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { podName } from '../../ordinary.ts'
import { launch } from '../../processes/launch.ts'
import { BLOCKS, type Load, toldBy } from './figures.ts'
import { type Other, OTHERS, runsInNode } from './libraries.ts'
import { cpuOf, receivedBy } from './linux.ts'

const MEMBERS = 8
const FIRST_START_MS = 1000
const SETTLE_MS = 2000

const [title, idleMs, waitMs] = process.argv.slice(2)
const library = OTHERS.find((other) => other.title === title) as Other
/** At least one probe interval. */
const cycleMs = library.runsAlone ? 300 : 2000

/** The members of one cluster, and whom each lists. */
class Group {
  readonly #other: Other
  readonly #folder: string
  #onChange = (): void => {}
  readonly #running = new Map<string, { readonly process: ChildProcess; readonly sees: Set<string> }>()

  constructor(other: Other, folder: string) {
    this.#other = other
    this.#folder = folder
  }

  start(number: number): void {
    const [command = '', ...words] = this.#other.start(number)
    const child = launch(command, words, { cwd: this.#folder, stdio: ['pipe', 'pipe', 'inherit'] })
    const sees = new Set<string>()
    this.#running.set(podName(number), { process: child, sees })
    child.once('exit', () => {
      if (this.#running.get(podName(number))?.process === child)
        throw new Error(`a member of ${this.#other.title} has ended by itself`)
    })
    createInterface({ input: child.stdout as Readable }).on('line', (line) => {
      const told = toldBy(line)
      if (told?.what === 'join') sees.add(told.about)
      else if (told !== undefined) sees.delete(told.about)
      this.#onChange()
    })
  }

  /** Ends a member; resolves with how long it is on somebody's list. */
  async end(name: string, signal: NodeJS.Signals): Promise<number> {
    await sleep(cycleMs * Math.random()) // a random phase of the probe cycle
    await this.until(() => this.isWhole, SETTLE_MS) // somebody may have lost a living member
    const ended = this.#running.get(name)?.process
    this.#running.delete(name)
    ended?.kill(signal)
    const ms = await this.until(() => [...this.#running.values()].every(({ sees }) => !sees.has(name)))
    ended?.kill('SIGKILL')
    return ms
  }

  /** Blocks some members' event loops. Resolves with how many of them went missing from a peer's list. */
  async block(): Promise<number> {
    await this.until(() => this.isWhole, SETTLE_MS)
    const removed = new Set<string>()
    this.#onChange = () => {
      for (const name of BLOCKS.keys()) {
        if ([...this.#running].some(([peer, { sees }]) => peer !== name && !sees.has(name))) removed.add(name)
      }
    }
    for (const [name, ms] of BLOCKS) this.#running.get(name)?.process.stdin?.write(`${ms}`)
    await sleep(Math.max(...BLOCKS.values()) + cycleMs)
    return removed.size
  }

  endAll(): void {
    const all = [...this.#running.values()]
    this.#running.clear()
    for (const { process } of all) process.kill('SIGKILL')
  }

  /** Whether each lists all others. */
  get isWhole(): boolean {
    return [...this.#running].every(([name, { sees }]) =>
      [...this.#running.keys()].every((other) => other === name || sees.has(other)),
    )
  }

  /** Resolves with the elapsed time, or Infinity. Polling would take CPU from the other clusters. */
  until(isSo: () => boolean, atMostMs = Number(waitMs)): Promise<number> {
    const from = performance.now()
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, atMostMs, Infinity)
      this.#onChange = () => {
        if (!isSo()) return
        clearTimeout(timer)
        resolve(performance.now() - from)
      }
      this.#onChange()
    })
  }

  /** So far, of all members. */
  get load(): Load {
    const cpuMs = [...this.#running.values()].reduce((sum, { process }) => sum + cpuOf(process.pid).ownMs, 0)
    return { ...receivedBy('lo'), cpuMs }
  }
}

// This is process 1 of its namespace, so its exit also ends every member.
process.once('disconnect', () => process.exit())

const group = new Group(library, process.cwd())
group.start(0)
await sleep(FIRST_START_MS)
for (let number = 1; number < MEMBERS; number++) group.start(number)
const joinedMs = await group.until(() => group.isWhole)
if (joinedMs === Infinity) throw new Error(`${title} formed no cluster within ${waitMs} ms`)
process.send?.('joined')

await once(process, 'message')
await sleep(SETTLE_MS)
const before = group.load
await sleep(Number(idleMs))
const after = group.load
const rate = (of: keyof Load): number => (after[of] - before[of]) / MEMBERS / (Number(idleMs) / 1000)
process.send?.('sampled')

// No other cluster has a timed failure during this phase, except for a pause that it waits out.
await once(process, 'message')
const killedMs = await group.end(podName(7), 'SIGKILL')
const leftMs = await group.end(podName(6), library.farewell)
const pause = (): Promise<number> => group.end(podName(5), 'SIGSTOP')
const frozenInTurnMs = library.waitsOutPause ? undefined : await pause()
process.send?.('detected')

await once(process, 'message')
const frozenMs = frozenInTurnMs ?? (await pause())
const falseRemovals = runsInNode(library) ? await group.block() : undefined
group.endAll()
process.send?.({
  joinedMs,
  killedMs,
  frozenMs,
  leftMs,
  falseRemovals,
  packets: rate('packets'),
  bytes: rate('bytes'),
  cpuMs: rate('cpuMs'),
})
