/**
 * DNS queries that are as patient as the system's resolver. Given several servers, `dns.Resolver` does not move on after
 * SERVFAIL or REFUSED, so each server gets its own.
 */
import dns, { type SrvRecord } from 'node:dns'
import { once, setMaxListeners } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { querySrvOverUdp, TruncatedError } from './srv-query.ts'

/** The default of resolv.conf(5). */
const TIMEOUT_MS = 5000
/** Without an answer by then, the query is repeated and the next server is asked too. */
const RETRY_MS = 1500
/** The head start of a server that has needed a second query. */
const LATE_HEAD_START_MS = 100

type Query<Answer> = (server: string) => Promise<Answer>

/** The name has no such records. */
export function isNegative(failure: unknown): boolean {
  return hasCode(failure, 'ENOTFOUND', 'ENODATA')
}

/** A server has replied, if only with an error code. */
export function isReply(failure: unknown): boolean {
  return isNegative(failure) || hasCode(failure, 'ESERVFAIL', 'EREFUSED', 'ENOTIMP', 'EFORMERR')
}

function hasCode(failure: unknown, ...codes: unknown[]): boolean {
  return codes.includes((failure as NodeJS.ErrnoException | undefined)?.code)
}

/** `node:dns` and `node:dns/promises` each have a default resolver, and may miss the other's call of `setServers()`. */
const MODULES = [dns, dns.promises]

/** `setServers()` replaces the functions of its module, which shows a later call even if it sets the same servers. */
const AT_IMPORT = {
  system: String(new dns.Resolver().getServers()),
  getters: MODULES.map(({ getServers }) => getServers),
}

interface Configuration {
  /** Those of the default resolvers first, then the system's. */
  readonly servers: readonly string[]
  /** The default resolvers keep the servers that they first read, even after resolv.conf has changed. */
  readonly outdated: readonly string[]
}

function readConfiguration(): Configuration {
  const system = new dns.Resolver().getServers()
  const lists = MODULES.map((module) => module.getServers())
  const own = lists.filter((list) => String(list) !== String(system)).flat()
  const isChosen =
    lists.some((list) => String(list) !== AT_IMPORT.system) ||
    MODULES.some(({ getServers }, index) => getServers !== AT_IMPORT.getters[index])
  return { servers: [...new Set([...own, ...system])], outdated: isChosen ? [] : own }
}

/** Serves the queries for one seed in one round, and must then be closed. */
export class NameServers {
  readonly #configuration = readConfiguration()
  readonly #lifetime = new AbortController()
  readonly #late = new Set<string>()
  /** Bound: one for each query. */
  readonly #resolvers: dns.promises.Resolver[] = []
  /** By server: a resolver that has had no reply yet. After a few quick ones, it would shorten its timeout. */
  readonly #fresh = new Map<string, dns.promises.Resolver>()

  constructor() {
    setMaxListeners(0, this.#lifetime.signal)
  }

  /** `onNegative` is called when a server does not know the name, although a slower one still may. */
  srv(name: string, onNegative?: () => void): Promise<readonly SrvRecord[]> {
    return this.#askInTurn(
      (server) => this.#withResolver(server, (resolver) => resolver.resolveSrv(name)),
      // `dns.Resolver` drops a truncated answer if TCP fails.
      (server) => querySrvOverUdp(server, name, TIMEOUT_MS - RETRY_MS, this.#lifetime.signal),
      onNegative,
    )
  }

  addresses(name: string, method: 'resolve4' | 'resolve6'): Promise<readonly string[]> {
    const query: Query<string[]> = (server) => this.#withResolver(server, (resolver) => resolver[method](name))
    return this.#askInTurn(query, query)
  }

  /** Pending and later queries reject. */
  close(): void {
    this.#lifetime.abort()
    for (const resolver of this.#resolvers.splice(0)) resolver.cancel()
  }

  /**
   * The first records win. A negative answer is final once all servers before it have failed, as they may know more names.
   * That of an outdated server never is.
   */
  async #askInTurn<Answer>(query: Query<Answer>, retry: Query<Answer>, onNegative?: () => void): Promise<Answer> {
    const attempts: Promise<Answer>[] = []
    const decided = new AbortController()
    const decision = once(decided.signal, 'abort')
    const { servers, outdated } = this.#configuration
    for (const server of servers) {
      const attempt = this.#ask(server, query, retry)
      attempts.push(attempt)
      const settled = attempt.then(
        () => decided.abort(),
        (failure) => {
          if (!isNegative(failure)) return
          if (!outdated.includes(server)) decided.abort()
          onNegative?.()
        },
      )
      await Promise.race([settled, decision, this.#sleep(this.#late.has(server) ? LATE_HEAD_START_MS : RETRY_MS)])
      if (decided.signal.aborted) break
    }
    return Promise.any(attempts).catch(({ errors }: AggregateError) => {
      const truncated = errors.find((error) => error instanceof TruncatedError)
      throw (
        truncated ??
        errors.find(isNegative) ??
        errors.find(isReply) ??
        errors[0] ??
        new Error('no name server is configured')
      )
    })
  }

  /** Sends the second query if the first is late, or fails without a reply. */
  async #ask<Answer>(server: string, query: Query<Answer>, retry: Query<Answer>): Promise<Answer> {
    const first = query(server)
    try {
      const answer = await Promise.race([first, this.#sleep(RETRY_MS)])
      if (answer !== undefined) return answer
    } catch (failure) {
      if (isReply(failure)) throw failure
    }
    this.#lifetime.signal.throwIfAborted()
    this.#late.add(server)
    const retriedAt = performance.now()
    const attempts = [first, retry(server)]
    return new Promise((resolve, reject) => {
      const onFailure = (failure: unknown): void => {
        if (isReply(failure)) reject(failure)
        // The first query gets one more round trip for TCP. Its timeout would be too late for the warning of `start()`.
        if (failure instanceof TruncatedError)
          void this.#sleep(performance.now() - retriedAt).then(() => reject(failure))
      }
      for (const attempt of attempts) attempt.then(resolve, onFailure)
      Promise.any(attempts).catch(({ errors: [failure, last] }) =>
        reject(last instanceof TruncatedError ? last : failure),
      )
    })
  }

  async #withResolver<Answer>(
    server: string,
    query: (resolver: dns.promises.Resolver) => Promise<Answer>,
  ): Promise<Answer> {
    this.#lifetime.signal.throwIfAborted()
    let resolver = this.#fresh.get(server)
    if (resolver === undefined) {
      resolver = new dns.promises.Resolver({ timeout: TIMEOUT_MS, tries: 1 })
      resolver.setServers([server])
      this.#resolvers.push(resolver)
      this.#fresh.set(server, resolver)
    }
    try {
      return await query(resolver)
    } finally {
      this.#fresh.delete(server)
    }
  }

  /** Ends early on closing. */
  #sleep(ms: number): Promise<undefined> {
    return sleep(ms, undefined, { signal: this.#lifetime.signal, ref: false }).catch(() => undefined)
  }
}
