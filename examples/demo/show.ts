/** Plays the scenes one after the other: prints one member's view, and checks what every member saw. */
import { describeEvent } from './description.ts'
import type { Report } from './messages.ts'
import { Processes } from './processes.ts'
import { SCENES } from './scenes.ts'
import type { Screen } from './screen.ts'
import type { DemoSettings } from './settings.ts'
import { type Scene, Unseen, VIEWER } from './stage.ts'
import type { Expectation, Told } from './watch.ts'
import { isGood, verdict, Watch } from './watch.ts'

const INTRODUCTION =
  'Five services run as processes on this machine, and each keeps a list of all. ' +
  `You see the events of ${VIEWER}, timed from the start of each scene.`

/** An action that takes longer has hung. Starting Node may take many seconds on a busy machine. */
const LONGEST_ACTION_MS = 120_000

const MOST_WARNINGS = 10

export class Show {
  readonly #screen: Screen
  readonly #settings: DemoSettings
  readonly #processes: Processes
  /** Printed after a failure, which they may explain. Bound: {@link MOST_WARNINGS}. */
  readonly #warnings: string[] = []
  /** Rejects when a process ends that was not meant to. */
  readonly #crash = Promise.withResolvers<never>()
  /** `unshown`: the types of the events about the scene's suspect that are still to be printed. */
  #current: { readonly scene: Scene; readonly begunAt: number; readonly unshown: Set<string> } | undefined
  #watch: Watch | undefined

  constructor(screen: Screen, settings: DemoSettings) {
    this.#screen = screen
    this.#settings = settings
    this.#crash.promise.catch(() => {})
    this.#processes = new Processes({
      reported: (name, report) => this.#reported(name, report),
      crashed: (error) => this.#crash.reject(error),
    })
  }

  /** True when every member has seen everything that was expected of it. */
  async play(): Promise<boolean> {
    this.#screen.paragraph(INTRODUCTION)
    for (const scene of SCENES) {
      try {
        await this.#play(scene)
      } catch (error) {
        this.#fail(scene, error instanceof Unseen ? error.lines : [String(error)])
        return false
      }
    }
    this.#screen.conclusion(true, `All ${SCENES.length} scenes passed. README.md shows how to start a member of your own.`)
    return true
  }

  /** Leaves no process behind. */
  end(): void {
    this.#processes.killAll()
  }

  async #play(scene: Scene): Promise<void> {
    const sabotaged = this.#settings.sabotaged === scene.name
    this.#current = { scene, begunAt: performance.now(), unshown: new Set(['suspect', 'recover']) }
    this.#screen.heading(`${SCENES.indexOf(scene) + 1} of ${SCENES.length}: ${scene.name}${sabotaged ? ', sabotaged' : ''}`)
    this.#screen.paragraph(scene.text)
    await scene.play({
      sabotaged,
      processes: this.#processes,
      act: (expectations, perform) => this.#act(scene, expectations, perform),
      say: (atMs, text) => this.#screen.happened(atMs, text),
    })
    this.#screen.verdict(true, scene.check)
  }

  /** The scene's time limit begins after the action, so that it does not include the start of a process. */
  async #act(scene: Scene, expectations: readonly Expectation[], perform: () => Promise<void> | void): Promise<void> {
    const watch = new Watch(expectations)
    this.#watch = watch
    const hang = Promise.withResolvers<never>()
    const timer = setTimeout(() => hang.reject(new Error(`a process did not respond for ${LONGEST_ACTION_MS / 1000} s`)), LONGEST_ACTION_MS)
    try {
      await Promise.race([this.#crash.promise, hang.promise, perform()])
      watch.limit(this.#settings.limitsMs[scene.name])
      const outcomes = await Promise.race([this.#crash.promise, watch.outcomes])
      const bad = outcomes.filter((outcome) => !isGood(outcome))
      if (bad.length > 0) throw new Unseen(bad.map((outcome) => `${outcome.observer} ${verdict(outcome)}`))
    } finally {
      clearTimeout(timer)
      watch.end()
      this.#watch = undefined
    }
  }

  #reported(name: string, report: Report): void {
    if (report.type === 'saw') this.#saw(name, report.event)
    if (report.type === 'warned' && this.#warnings.length < MOST_WARNINGS) this.#warnings.push(`${name} warned: ${report.message}`)
  }

  #saw(name: string, event: Told): void {
    if (this.#watch === undefined || this.#current === undefined) return
    const { scene, begunAt, unshown } = this.#current
    const matters = this.#watch.told(name, event)
    if (name !== VIEWER) return
    if (matters || (event.member.name === scene.suspect && unshown.delete(event.type))) this.#screen.happened(performance.now() - begunAt, describeEvent(event))
  }

  #fail(scene: Scene, reasons: readonly string[]): void {
    for (const reason of reasons) this.#screen.verdict(false, reason)
    for (const warning of this.#warnings) this.#screen.paragraph(warning)
    this.#screen.paragraph(`Process IDs: ${this.#processes.pids.map(([name, pid]) => `${name}=${pid}`).join(' ')}`)
    this.#screen.conclusion(false, `FAILED in scene "${scene.name}".`)
  }
}
