/** Three machines whose containers publish their ports, as under Docker or Nomad. The first two have a seed each. */
import { Simulation } from '../../../sim/index.ts'
import { ordinaryOptions, podName } from '../../ordinary.ts'
import { OPERATOR, OPERATOR_OPTIONS } from '../../programs/why/ask.ts'

const MACHINES = [0, 1, 2]
const FIRST_PORT = 20_001

export interface Task {
  readonly name: string
  readonly machine: number
  /** The address that the machine publishes for it. */
  readonly host: string
  readonly port: number
}

export interface Layout {
  readonly seed: number
  readonly perMachine: number
  readonly start: 'together' | 'in turn'
  /** Options in place of the correct ones. */
  readonly options?: (task: Task, site: Site) => object
  /** Whether that machine's firewall drops new inbound flows from the others. */
  readonly isClosed?: (task: Task) => boolean
}

export const published = ({ host, port }: Task) => `${host}:${port}`

export class Site {
  readonly tasks: readonly Task[]
  readonly seeds: readonly Task[]
  readonly sim: Simulation
  readonly warnings: { name: string; code: string; message: string }[] = []
  readonly #layout: Layout

  constructor(layout: Layout) {
    const { seed, perMachine, options } = layout
    this.#layout = layout
    this.tasks = MACHINES.flatMap((machine) =>
      Array.from({ length: perMachine }, (_, index) => ({
        name: podName(machine * perMachine + index),
        machine,
        host: `192.0.2.${machine + 1}`,
        port: FIRST_PORT + index,
      })),
    )
    this.seeds = this.tasks.filter(({ machine, port }) => machine < 2 && port === FIRST_PORT)
    this.sim = new Simulation({
      seed,
      members: [OPERATOR],
      checks: false,
      options: (name) => {
        const task = this.tasks.find((each) => each.name === name)
        if (task === undefined) return OPERATOR_OPTIONS
        const advertise = { host: task.host, port: task.port }
        return { ...ordinaryOptions(name), seeds: this.seeds.map(published), advertise, ...options?.(task, this) }
      },
    })
    this.sim.on('warning', (name, { code, message }) => this.warnings.push({ name, code, message }))
  }

  /** The seeds come first for even random seeds, and last for odd ones. */
  async start(): Promise<this> {
    const { seed, start, isClosed } = this.#layout
    const running: Task[] = []
    for (const task of seed % 2 === 0 ? this.tasks : this.tasks.toReversed()) {
      this.sim.add(task.name)
      this.sim.translate(task.name, task.host, { [task.port]: 7390 })
      for (const other of running.filter(({ machine }) => machine !== task.machine)) {
        if (isClosed?.(task)) this.sim.cut([other.name], [task.name], { stateful: true })
        if (isClosed?.(other)) this.sim.cut([task.name], [other.name], { stateful: true })
      }
      running.push(task)
      if (start === 'in turn') await this.sim.run(700 + ((seed * 1913 + running.length * 2711) % 6100))
    }
    await this.sim.run(1)
    return this
  }

  get isWhole(): boolean {
    return this.tasks.every(({ name }) => this.sim.cluster(name).size === this.tasks.length)
  }

  [Symbol.asyncDispose]() {
    return this.sim[Symbol.asyncDispose]()
  }
}
