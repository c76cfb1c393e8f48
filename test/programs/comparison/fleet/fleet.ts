import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { ordinaryOptions, podName } from '../../../ordinary.ts'
import { launch, nextMessage } from '../../../processes/launch.ts'
import { type Load, toldBy } from '../figures.ts'
import { cpuOf } from '../linux.ts'
import { ordinarySerfFlags } from '../serf.ts'
import { limitCpu } from './cpu-limit.ts'
import { Lists } from './lists.ts'
import { addressOf, namespaceOf, sent, sideOf } from './network.ts'
import type { Save } from './profiler.ts'
import { warningIn } from './report.ts'
import type { Settings } from './settings.ts'

const ROOT = fileURLToPath(new URL('../../../../..', import.meta.url))
const MEMBER = fileURLToPath(new URL('member.js', import.meta.url))
const PROFILER = new URL('profiler.js', import.meta.url).href
const PORT = 7946
export const SEEDS: readonly number[] = [0, 1]

interface Member {
  readonly name: string
  readonly child: ChildProcess
}

/** The processes of one cluster, by host, and what they report. */
export class Fleet {
  readonly lists = new Lists(() => performance.now())
  readonly #system: string
  readonly #settings: Settings
  readonly #running = new Map<number, Member>()
  /** Includes those that are leaving. */
  readonly #children = new Set<ChildProcess>()
  #warnings: Record<string, number> = {}
  #started = 0
  #lastStartAt = 0

  constructor(system: string, settings: Settings) {
    this.#system = system
    this.#settings = settings
  }

  /** The hosts with a running member, oldest first. */
  get hosts(): number[] {
    return [...this.#running.keys()]
  }

  get lastStartAt(): number {
    return this.#lastStartAt
  }

  /** So far, of all members that have ever run. */
  get load(): Load {
    const liveMs = [...this.#children].reduce((sum, { pid }) => sum + cpuOf(pid).ownMs, 0)
    return { ...sent(), cpuMs: liveMs + cpuOf(process.pid).childrenMs }
  }

  /** How often each warning was seen since the last call. */
  takeWarnings(): Record<string, number> {
    const warnings = this.#warnings
    this.#warnings = {}
    return warnings
  }

  /** Resolves when the new member lists itself. */
  async start(host: number, isProfiled: boolean): Promise<void> {
    const name = podName(this.#started++)
    const child = launch('nsenter', [namespaceOf(host), ...this.#command(name, host, isProfiled)], {
      stdio: ['ignore', 'pipe', 'inherit', isProfiled ? 'ipc' : 'ignore'],
    })
    this.#running.set(host, { name, child })
    this.#lastStartAt = performance.now()
    this.#children.add(child)
    this.lists.add(name, sideOf(host))
    child.once('exit', (code, signal) => {
      this.#children.delete(child)
      if (this.#running.get(host)?.child === child) throw new Error(`${name} exited by itself with ${code ?? signal}`)
    })
    const joined = new Promise<void>((resolve) => {
      createInterface({ input: child.stdout as Readable }).on('line', (line) => {
        const [warning, told] = [warningIn(line), toldBy(line)]
        if (warning !== undefined) {
          this.#warnings[warning] = (this.#warnings[warning] ?? 0) + 1
        } else if (told !== undefined) {
          this.lists.record(name, told.what, told.about)
          if (told.about === name) resolve()
        }
      })
    })
    const { members, cpuLimit } = this.#settings
    if (this.#started <= members) await joined
    if (cpuLimit !== undefined) limitCpu(child.pid as number, host, cpuLimit)
    await joined
  }

  /** Resolves when the process has exited. At SIGINT it leaves first. */
  async stop(host: number, signal: 'SIGINT' | 'SIGKILL'): Promise<void> {
    const { name, child } = this.#running.get(host) as Member
    this.#running.delete(host)
    this.lists.remove(name)
    child.kill(signal)
    await once(child, 'exit')
  }

  async saveProfile(host: number, request: Save): Promise<void> {
    const child = this.#running.get(host)?.child
    if (!child?.connected) return
    child.send(request)
    await nextMessage(child)
  }

  #command(name: string, host: number, isProfiled: boolean): string[] {
    const address = addressOf(host)
    const seeds = SEEDS.filter((seed) => seed < host).map((seed) => `${addressOf(seed)}:${PORT}`)
    if (this.#system === 'serf') {
      const joins = seeds.map((seed) => `-retry-join=${seed}`)
      return ['serf', 'agent', ...ordinarySerfFlags(name), `-bind=${address}:${PORT}`, ...joins]
    }
    const options = {
      seeds,
      ...ordinaryOptions(name),
      ...this.#settings.options,
      name,
      host: address,
      port: PORT,
      leaveOn: ['SIGINT'],
    }
    const folder = this.#system === 'rollcall' ? ROOT : this.#system
    return [process.execPath, ...(isProfiled ? ['--import', PROFILER] : []), MEMBER, folder, JSON.stringify(options)]
  }
}
