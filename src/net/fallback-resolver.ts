/** Name resolution that needs no thread and can be cancelled. */
import dns from 'node:dns/promises'
import { candidates, readHosts, readSearchRules } from './resolver-config.ts'

const QUERY_TIMEOUT_MS = 1500

/** Errors after which the search continues. After a timeout it stops: the next domain may have another host of that name. */
const NEGATIVE_ANSWERS: ReadonlySet<unknown> = new Set(['ENOTFOUND', 'ENODATA', 'ESERVFAIL'])

/** Works with the system's configuration as it was when opened. */
export class FallbackResolver {
  readonly #hosts = readHosts()
  readonly #search = readSearchRules()
  readonly #resolver = new dns.Resolver({ timeout: QUERY_TIMEOUT_MS, tries: 1 })

  /** Undefined if the configuration is unreadable: without it, a name could resolve to the wrong host. */
  static open(): FallbackResolver | undefined {
    try {
      return new FallbackResolver()
    } catch {
      return undefined
    }
  }

  /** The addresses found, if any. Never rejects. */
  async resolve(name: string): Promise<readonly string[]> {
    const listed = this.#hosts(name)
    if (listed.length > 0) return listed
    for (const candidate of candidates(name, this.#search)) {
      const queries = (['resolve4', 'resolve6'] as const).map(async (query) => this.#resolver[query](candidate))
      const results = await Promise.allSettled(queries)
      const addresses = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []))
      const isUnanswered = results.some(
        (result) => result.status === 'rejected' && !NEGATIVE_ANSWERS.has(result.reason?.code),
      )
      if (addresses.length > 0 || isUnanswered) return addresses
    }
    return []
  }

  cancel(): void {
    this.#resolver.cancel()
  }
}
