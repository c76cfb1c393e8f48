/** Resolves `srv:` seeds (RFC 2782) by direct DNS queries, which take no thread and time out by themselves. */
import type { SrvRecord } from 'node:dns'
import { setMaxListeners } from 'node:events'
import type { Address } from '../protocol/types.ts'
import type { KnownTargets } from '../runtime/surroundings.ts'
import { canonicalIp } from './ip.ts'
import { isNegative, isReply, NameServers } from './name-servers.ts'
import { candidates, readHosts, readSearchRules } from './resolver-config.ts'
import { TruncatedError } from './srv-query.ts'

/** Each new target takes two more queries, and a few members are enough to join. */
const SRV_TARGETS_LIMIT = 64

/** How long the other targets may take once one has an address. */
const STRAGGLER_MS = 1500

/** Leaves out targets that do not resolve, and passes them to `onSkipped`. Rejects with the resolver's error or the signal's reason. */
export async function resolveSrv(
  name: string,
  signal?: AbortSignal,
  onSkipped?: (target: string, isAbsent: boolean) => void,
  known?: KnownTargets,
): Promise<readonly Address[]> {
  signal?.throwIfAborted()
  const servers = new NameServers()
  const close = (): void => servers.close()
  if (signal !== undefined) setMaxListeners(0, signal)
  signal?.addEventListener('abort', close)
  try {
    const all = await findRecords(servers, name)
    const records = choose(all)
    const recalled = known?.recall(all) ?? new Map<string, readonly string[]>()
    const due = new Set(records.map((record) => record.name).filter((target) => !recalled.has(target)))
    const resolved = await resolveTargets(servers, due, onSkipped)
    for (const [target, hosts] of resolved) known?.remember(target, hosts)
    return records.flatMap(({ name: target, port }) =>
      (resolved.get(target) ?? recalled.get(target) ?? []).map((host) => ({ host, port })),
    )
  } finally {
    signal?.removeEventListener('abort', close)
    close()
    // An abort outranks the failures that it caused.
    signal?.throwIfAborted()
  }
}

/** A sandbox may hide the search domains, which a full name does not need. */
async function findRecords(servers: NameServers, name: string): Promise<readonly SrvRecord[]> {
  let names: readonly string[]
  try {
    names = candidates(name, readSearchRules())
  } catch (denial) {
    return servers.srv(name).catch((cause) => {
      throw new Error(`${codeOf(cause)}; cannot read /etc/resolv.conf or the environment: ${codeOf(denial)}`, {
        cause,
      })
    })
  }
  const searches: Promise<readonly SrvRecord[]>[] = []
  let failure: unknown
  let isUnanswered = false
  let isDecided = false
  for (const candidate of names) {
    // After a timeout only the name as written is safe to try: the next domain may have another service of that name.
    if (isDecided || (isUnanswered && candidate !== name)) continue
    await new Promise<void>((next) => {
      const search = servers.srv(candidate, next)
      searches.push(search)
      const onFailure = (cause: unknown): void => {
        if (isDecided) return
        isDecided = cause instanceof TruncatedError
        if (isDecided || (!isUnanswered && (candidate === name || !isReply(cause)))) failure = cause
        isUnanswered ||= !isReply(cause)
      }
      void search.then(() => (isDecided = true), onFailure).then(() => next())
    })
  }
  return Promise.any(searches).catch(() => Promise.reject(failure))
}

/** Of too many records with one priority, each round takes another sample, so that dead targets cannot hide a live one. */
function choose(records: readonly SrvRecord[]): readonly SrvRecord[] {
  // Port 0 marks a target without this service, and the root name a domain without it.
  const usable = records.filter(({ name, port }) => port !== 0 && name !== '' && name !== '.')
  return usable
    .map((record) => ({ record, rank: record.priority + (usable.length > SRV_TARGETS_LIMIT ? Math.random() : 0) }))
    .sort((one, other) => one.rank - other.rank)
    .slice(0, SRV_TARGETS_LIMIT)
    .map(({ record }) => record)
}

/** Returns the hosts of each target. */
async function resolveTargets(
  servers: NameServers,
  targets: ReadonlySet<string>,
  onSkipped?: (target: string, isAbsent: boolean) => void,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const listedHosts = readHostsIfAllowed()
  const failed = new Set<string>()
  let deadline: NodeJS.Timeout | undefined
  const query = async (target: string, method: 'resolve4' | 'resolve6'): Promise<readonly string[]> => {
    const hosts = await servers.addresses(`${target}.`, method).catch((failure) => {
      if (!isNegative(failure)) failed.add(target)
      return []
    })
    // Answers that arrived during a stall are read first.
    if (hosts.length > 0) deadline ??= setTimeout(() => setImmediate(() => servers.close()), STRAGGLER_MS)
    return hosts
  }
  const resolve = async (target: string): Promise<readonly string[]> => {
    const known = canonicalIp(target) === undefined ? listedHosts(target) : [target]
    if (known.length > 0) return known
    return (await Promise.all([query(target, 'resolve4'), query(target, 'resolve6')])).flat()
  }
  const entryOf = async (target: string): Promise<[string, readonly string[]]> => [
    target,
    (await resolve(target)).map((host) => canonicalIp(host) ?? host),
  ]
  const hostsOf = new Map(await Promise.all([...targets].map(entryOf)))
  clearTimeout(deadline)
  for (const [target, hosts] of hostsOf) if (hosts.length === 0) onSkipped?.(target, !failed.has(target))
  return hostsOf
}

function readHostsIfAllowed(): (name: string) => readonly string[] {
  try {
    return readHosts()
  } catch {
    return () => []
  }
}

function codeOf(failure: unknown): string {
  const { code, message } = failure as NodeJS.ErrnoException
  return code ?? message
}
