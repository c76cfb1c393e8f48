/**
 * The fault-free phase of a run of programs. They start and stop members and change metadata whenever they like, and may form several
 * clusters, so the check is that the members of each cluster come to list exactly one another.
 */
import type { Cluster } from '../../../src/cluster/cluster.ts'
import type { Simulation } from '../../simulation/simulation.ts'
import { PATIENCE_MS } from '../calls.ts'

/** The `checker` of a failure in which no member ever listed another. */
export const DISCOVERY = 'discovery'

const NEVER_MET =
  'the members never found each other. Give them the same key and seeds such as m0,m1,m2, and do not bind 127.0.0.1'
const SHOWN_LINES = 10

interface RunningMember<M> {
  readonly host: string
  readonly cluster: Cluster<M>
  readonly clusterName: string
  readonly observes: boolean
  /** It may reject others on purpose. */
  readonly isSelective: boolean
}

export class ProgramConvergence<S, M> {
  readonly #sim: Simulation<S, M>
  readonly #boundMs: () => number
  #haveMet = false

  constructor(sim: Simulation<S, M>, boundMs: () => number) {
    this.#sim = sim
    this.#boundMs = boundMs
    sim.on('join', () => void (this.#haveMet = true))
  }

  /** Runs until the members agree, and says whether they did. The bound starts over if one of them starts or stops meanwhile. */
  async reach(): Promise<boolean> {
    const sim = this.#sim
    const giveUpMs = sim.now + PATIENCE_MS
    while (!this.#agree()) {
      const roster = this.#roster()
      let isDue = false
      sim.at(sim.now + this.#boundMs(), () => void (isDue = true))
      await sim.runUntil(() => isDue || this.#agree(), { withinMs: this.#boundMs() + 1 })
      if (roster === this.#roster() || sim.now >= giveUpMs) break
    }
    return this.#agree()
  }

  failure(): Error {
    const checker = this.#haveMet ? 'convergence' : DISCOVERY
    const headline = this.#haveMet ? `not reached within ${this.#boundMs()} ms` : NEVER_MET
    const lines = [`${checker}: ${headline}`, ...[...this.#differences()].slice(0, SHOWN_LINES)]
    return this.#sim.failure('SIMULATION_NOT_REACHED', lines.join('\n'), { checker })
  }

  #agree(): boolean {
    return this.#differences().next().done === true
  }

  *#differences(): Generator<string> {
    const members = this.#members()
    for (const { host, cluster, clusterName, isSelective } of members) {
      const peers = members.filter((peer) => peer.clusterName === clusterName && !peer.observes)
      for (const peer of peers) {
        if (peer.host === host || isSelective || peer.isSelective) continue
        const { name, instance } = peer.cluster.self
        const listed = cluster.member(name)
        if (listed?.instance !== instance) yield `${host} lacks ${peer.host}`
        else if (listed.state !== 'alive') yield `${host} suspects ${peer.host}`
      }
      for (const { name, instance } of cluster.members()) {
        if (!peers.some((peer) => peer.cluster.self.instance === instance)) yield `${host} still lists ${name}`
      }
    }
  }

  #roster(): string {
    return this.#members()
      .map(({ cluster }) => cluster.self.instance)
      .join()
  }

  #members(): RunningMember<M>[] {
    return this.#sim.running.flatMap((host) => {
      const member = this.#sim.memberOf(host)
      if (member?.running !== true || member.cluster.state === 'idle') return []
      const { cluster, tag: clusterName, observes, options } = member
      return [{ host, cluster, clusterName, observes, isSelective: options.admit !== undefined }]
    })
  }
}
