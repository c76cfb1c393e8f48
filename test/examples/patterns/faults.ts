/** Which hosts have had a fault, and since when nothing has happened. A row's excuses are built from these two. */
const POLL_MS = 200
/** Commands that change the cluster but are no faults. The links of a deployment are slower, but lose nothing. */
const PLANNED = new Set(['leave', 'signal', 'ended', 'add', 'network', 'heal', 'release'])

export class Faults {
  /** Whether a wall clock has been set back. */
  hasClockGoneBack = false
  readonly #sim
  readonly #backends: readonly string[]
  /** By host: when its last fault ended or will end. */
  readonly #untilMs = new Map<string, number>()
  readonly #stopping = new Set<string>()
  readonly #ended = new Set<string>()
  #changedAtMs = 0

  constructor(sim, backends: readonly string[]) {
    this.#sim = sim
    this.#backends = backends
    sim.record.watch((entry) => this.#onEntry(entry))
    for (const event of ['join', 'leave']) sim.on(event, () => (this.#changedAtMs = sim.now))
    const poll = () => {
      this.#noteBrokenLinks()
      if (this.#stopping.size > 0 || !this.#areListsComplete()) this.#changedAtMs = sim.now
      sim.at(sim.now + POLL_MS, poll)
    }
    sim.at(0, poll)
  }

  get calmForMs(): number {
    return this.#sim.now - Math.max(this.#changedAtMs, ...this.#untilMs.values())
  }

  /** The hosts that run a member, and have not been told to stop. */
  get serving(): string[] {
    return this.#members.filter((host) => !this.#stopping.has(host))
  }

  /** The hosts that have had a fault at that time or later. A graceful stop is none. */
  since(ms: number): string[] {
    return [...this.#untilMs].filter(([, untilMs]) => untilMs >= ms).map(([host]) => host)
  }

  get #members(): string[] {
    return this.#sim.running.filter((host) => !this.#backends.includes(host))
  }

  #onEntry(entry): void {
    const { do: kind, host } = entry
    if (kind === 'network' || kind === 'release') return
    this.#changedAtMs = this.#sim.now
    if (kind === 'signal') this.#stopping.add(host)
    if (kind === 'ended') this.#ended.add(host)
    if (kind === 'ended' || kind === 'restart') this.#stopping.delete(host)
    if (kind === 'leap' && entry.byMs < 0) this.hasClockGoneBack = true
    if (kind === 'heal') this.#noteBrokenLinks()
    if (PLANNED.has(kind) || (kind === 'restart' && (this.#ended.delete(host) || entry.graceMs !== undefined))) return
    if (kind === 'partition' || kind === 'cut') return this.#sim.at(this.#sim.now, () => this.#noteBrokenLinks())
    // A slow service also delays the requests of its last moment.
    const lastsMs = (entry.forMs ?? 0) + (kind === 'block-service' ? (entry.byMs ?? 0) : 0)
    this.#note(host === undefined ? [...entry.from, ...entry.to] : [host], lastsMs)
  }

  /** Blames one host if all broken links are its own. */
  #noteBrokenLinks(): void {
    // Unlike `sim.running`, these include the processes that are stopping, and may still hold data.
    const hosts = this.#sim.hosts.filter((host) => this.#sim.process(host).running)
    const broken = hosts.flatMap((from) => hosts.filter((to) => !this.#sim.reaches(from, to)).map((to) => [from, to]))
    if (broken.length === 0) return
    const common = hosts.filter((host) => broken.every((link) => link.includes(host)))
    this.#note(common.length > 0 ? common : broken.flat(), POLL_MS)
  }

  #note(hosts: readonly string[], forMs: number): void {
    for (const host of hosts) this.#untilMs.set(host, Math.max(this.#untilMs.get(host) ?? 0, this.#sim.now + forMs))
  }

  /** Unlike `sim.converged()`, this ignores metadata, which some rows change all the time. */
  #areListsComplete(): boolean {
    const clusters = this.#members.map((host) => this.#sim.memberOf(host)?.cluster)
    return clusters.every(
      (cluster) =>
        cluster?.state === 'running' &&
        cluster.size === clusters.length &&
        clusters.every((other) => other && cluster.member(other.self.name)?.instance === other.self.instance),
    )
  }
}
