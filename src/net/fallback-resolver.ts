/**
 * Name resolution that needs no thread and can be cancelled. `dns.Resolver` ignores the hosts file and the search domains, so both
 * are applied here, as hosts(5) and resolv.conf(5) describe them.
 */
import type { SrvRecord } from 'node:dns'
import dns from 'node:dns/promises'
import { readFileSync } from 'node:fs'
import { isIP } from 'node:net'

const QUERY_TIMEOUT_MS = 1500

/** Errors after which the search continues. After a timeout it stops: the next domain may have another host of that name. */
const NEGATIVE_ANSWERS: ReadonlySet<unknown> = new Set(['ENOTFOUND', 'ENODATA', 'ESERVFAIL'])

/** Works with the system's configuration as it was when opened. */
export class FallbackResolver {
  readonly #hosts = readTable(hostsPath())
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
    const key = name.toLowerCase().replace(/\.$/, '')
    const listed = this.#hosts
      .filter((row) => row.includes(key, 1))
      .map(([address = '']) => address)
      .filter(isIP)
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

  /** Rejects with the error of the last name tried. */
  async resolveSrv(name: string): Promise<readonly SrvRecord[]> {
    let failure: unknown
    for (const candidate of candidates(name, this.#search)) {
      try {
        return await this.#resolver.resolveSrv(candidate)
      } catch (cause) {
        failure = cause
        if (!NEGATIVE_ANSWERS.has((cause as NodeJS.ErrnoException).code)) break
      }
    }
    throw failure
  }

  /** Honours `dns.setServers()`. The system's servers come second, as its configuration may have changed since the process started. */
  preferProcessServers(): void {
    this.#resolver.setServers([...new Set([...dns.getServers(), ...this.#resolver.getServers()])])
  }

  cancel(): void {
    this.#resolver.cancel()
  }
}

interface SearchRules {
  readonly domains: readonly string[]
  /** A name with at least this many dots is tried as written first. */
  readonly ndots: number
}

function candidates(name: string, { domains, ndots }: SearchRules): readonly string[] {
  if (name.endsWith('.')) return [name]
  const qualified = domains.map((domain) => (domain === '.' ? name : `${name}.${domain}`))
  return [...new Set(name.split('.').length > ndots ? [name, ...qualified] : [...qualified, name])]
}

function readSearchRules(): SearchRules {
  const { LOCALDOMAIN, RES_OPTIONS = '' } = process.env
  const rows = readTable('/etc/resolv.conf')
  const listed = rows.findLast(([keyword]) => keyword === 'search' || keyword === 'domain')?.slice(1) ?? []
  const options = [...rows.filter(([keyword]) => keyword === 'options').flat(), ...words(RES_OPTIONS)]
  const ndots = options.findLast((option) => /^ndots:\d+$/.test(option))?.split(':')[1]
  return { domains: LOCALDOMAIN === undefined ? listed : words(LOCALDOMAIN), ndots: Number(ndots ?? 1) }
}

function hostsPath(): string {
  return process.platform === 'win32' ? `${process.env['SystemRoot']}\\System32\\drivers\\etc\\hosts` : '/etc/hosts'
}

/** The words of each line, in lower case and without comments. Synchronous, because the thread pool may be what is stuck. */
function readTable(path: string): readonly (readonly string[])[] {
  try {
    return readFileSync(path, 'utf8')
      .toLowerCase()
      .replaceAll(/[#;].*/g, '')
      .split('\n')
      .map(words)
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return []
    throw cause
  }
}

function words(line: string): readonly string[] {
  return line.match(/\S+/g) ?? []
}
