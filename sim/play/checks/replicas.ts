/** Tells a replica, which should run on, from a job, which ends when it is done. Nothing in a test declares either. */
import type { Simulation } from '../../simulation/simulation.ts'

/** Such as those of a port, an ID or the zone `eu-west-1a`. */
const NUMBERS = /\d+(?:[a-z]\b)?/g

/** `running` are the hosts whose programs still run. */
export function isReplica<S, M>(sim: Simulation<S, M>, host: string, running: readonly string[]): boolean {
  if (hasListened(sim, host)) return true
  const settings = settingsOf(sim, host)
  const equals = running.filter((other) => settingsOf(sim, other) === settings)
  // Under unlike names, an equal program may still take another role. It then has to behave like a replica.
  const { lastErrorMs, member } = sim.processOf(host)
  return equals.some(
    (other) =>
      stemOf(other) === stemOf(host) || lastErrorMs !== undefined || (member !== undefined && !hasListened(sim, other)),
  )
}

function hasListened<S, M>(sim: Simulation<S, M>, host: string): boolean {
  return sim.processOf(host).process.machine.tcp?.hasListened === true
}

/** The same for `web-1`, `web-2` and `web-c`. */
function stemOf(host: string): string {
  return host.replaceAll(NUMBERS, '').replace(/\b[a-z]$/i, '')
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
