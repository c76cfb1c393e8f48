import { Simulation, type SimulationOptions } from '../../../sim/index.ts'
import type { Lease, LeaseOptions, LeaseStore, LeaseTerm } from '../../../src/index.ts'

export const ONE_HOLDER = 'at most one holder'
export const RISING_TOKENS = 'tokens rise'
export const KEYS = [new Uint8Array(32).fill(7)]

export interface WorldOptions extends Partial<Omit<SimulationOptions, 'service'>> {
  readonly voters?: readonly string[]
  readonly leaseMs?: number
  readonly overrides?: Record<string, Partial<LeaseOptions>>
  readonly hasStore?: boolean
  /** False: members only vote until `campaign()`. */
  readonly campaigns?: boolean
  readonly tokensMayFall?: boolean
}

/** A simulation whose members share one lease. Both guarantees are checked at the public API after every event. */
export class LeaseWorld {
  readonly sim: Simulation
  /** Of the running processes. */
  readonly leases = new Map<string, Lease>()
  readonly gains: (LeaseTerm & { name: string })[] = []
  readonly warnings: string[] = []
  readonly disks: Record<string, { token?: number; delayMs: number; fails: boolean }> = {}
  readonly #optionsOf: (name: string) => LeaseOptions
  readonly #stores = new Map<string, LeaseStore>()

  constructor({
    voters = ['a', 'b', 'c'],
    leaseMs,
    overrides,
    hasStore,
    campaigns = true,
    tokensMayFall,
    ...rest
  }: WorldOptions = {}) {
    this.#optionsOf = (name) => ({ voters, leaseMs, store: this.#stores.get(name), ...overrides?.[name] })
    this.sim = new Simulation({
      seed: 1,
      members: voters,
      warm: true,
      ...rest,
      service: ({ name, cluster, signal }) => {
        if (hasStore) this.#stores.set(name, this.#storeOf(name, signal))
        cluster.on(
          'warning',
          ({ code, message }) => code === 'ROLLCALL_LEASE' && this.warnings.push(`${name}: ${message}`),
        )
        signal.addEventListener('abort', () => this.leases.delete(name))
        this.campaign(name)
        if (!campaigns) this.release(name)
      },
    })
    for (const name of this.sim.hosts) this.disks[name] = { delayMs: 1, fails: false }
    this.sim.always(ONE_HOLDER, () => this.holders.length <= 1)
    if (!tokensMayFall) this.#checkTokens()
  }

  get holders(): string[] {
    const holders = []
    for (const [name, lease] of this.leases) if (lease.token !== undefined) holders.push(name)
    return holders
  }

  campaign(name: string): void {
    const lease = this.sim.cluster(name).lease('job', this.#optionsOf(name))
    if (lease !== this.leases.get(name)) lease.on('gain', (term) => this.gains.push({ name, ...term }))
    this.leases.set(name, lease)
  }

  release(name: string): void {
    void this.leases.get(name)?.release()
  }

  /** Runs until a member other than `except` holds the lease. */
  async nextHolder(withinMs = 10_000, except?: string): Promise<string> {
    await this.sim.runUntil(() => this.holders.some((name) => name !== except), { withinMs })
    return this.holders[0]!
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.sim[Symbol.asyncDispose]()
  }

  #checkTokens(): void {
    let last: { lease?: Lease; token: number } = { token: 0 }
    this.sim.always(RISING_TOKENS, () => {
      for (const lease of this.leases.values()) {
        const { token } = lease
        if (token === undefined || (lease === last.lease && token === last.token)) continue
        if (token <= last.token) return false
        last = { lease, token }
      }
      return true
    })
  }

  /** A call that is still running when its process ends has no effect. */
  #storeOf(name: string, signal: AbortSignal): LeaseStore {
    const disk = this.disks[name]!
    const access = (action: () => number | undefined) =>
      new Promise<number | undefined>((resolve, reject) => {
        this.sim.at(this.sim.now + disk.delayMs, () => {
          if (!signal.aborted)
            this.sim.tell(name, () => (disk.fails ? reject(new Error('disk failure')) : resolve(action())))
        })
      })
    return { load: () => access(() => disk.token), save: (token) => access(() => (disk.token = token)) }
  }
}
