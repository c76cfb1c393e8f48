/** Tells a replica, which should run on, from a job, which ends when it is done. Nothing in a test declares either. */
import type { Simulation } from '../../simulation/simulation.ts'

/** Such as those of a port, an ID or the zone `eu-west-1a`. */
const NUMBERS = /\d+(?:[a-z]\b)?/g

/** `running` are the hosts whose programs still run. */
export function isReplica<S, M>(sim: Simulation<S, M>, host: string, running: readonly string[]): boolean {
  if (hasListened(sim, host)) return true
  const settings = settingsOf(sim, host)
  const equals = running.filter((other) => settingsOf(sim, other) === settings)
  return equals.length > 0 && !hasOwnRole(sim, host, equals)
}

/** An equal program may still take another role from its host's name. In doubt, it has not. */
function hasOwnRole<S, M>(sim: Simulation<S, M>, host: string, equals: readonly string[]): boolean {
  const { lastErrorMs, member, program } = sim.processOf(host)
  if (lastErrorMs !== undefined || equals.some((other) => areAlike(host, other))) return false
  // Where none listens, being a member is all that the replicas are seen to do.
  if (member !== undefined && !equals.some((other) => hasListened(sim, other))) return false
  const isToldItsName = [...(program?.argv ?? []), ...Object.values(program?.env ?? {})].some(
    (value) => value?.split('=').at(-1) === host,
  )
  return isToldItsName || Boolean(sim.process(host).stdout)
}

function hasListened<S, M>(sim: Simulation<S, M>, host: string): boolean {
  return sim.processOf(host).process.machine.tcp?.hasListened === true
}

/** Names of replicas share a word, as `app-eu` and `app-us` do, or have none, as `m0` and `m1`. */
function areAlike(host: string, other: string): boolean {
  const words = wordsOf(host)
  return words.length === 0 || wordsOf(other).some((word) => words.includes(word))
}

/** `web` for `web1`, `web-c` and `web-7d9f8b6c5-x2kqz`. */
function wordsOf(host: string): readonly string[] {
  return host.match(/(?<![a-z\d])[a-z]{2,}(?=\d*[a-z]?(?![a-z\d]))/gi) ?? []
}

/** Replicas of one program differ in host names and numbers. A variable that is 0 or 1 everywhere is a flag. */
function settingsOf<S, M>(sim: Simulation<S, M>, host: string): string {
  const { entry, argv, env } = sim.processOf(host).program ?? {}
  const names = sim.hosts.toSorted((one, other) => other.length - one.length)
  const settings = names.reduce((text, name) => text.replaceAll(name, ''), JSON.stringify([argv, env]))
  const isFlag = (name: string): boolean =>
    sim.hosts.every((other) => /^[01]?$/.test(sim.processOf(other).program?.env[name] ?? ''))
  const flags = Object.entries(env ?? {}).filter(([name]) => isFlag(name))
  return `${entry?.href} ${settings.replaceAll(NUMBERS, '')} ${JSON.stringify(flags)}`
}
