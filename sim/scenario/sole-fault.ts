/** The incident that gives an arbitrary scenario the one kind of fault that its constraints name. */
import { isPropertyFault, type PropertyFault, type SearchFault } from './constraints.ts'
import { type Draw, INCIDENTS, SINGLE } from './incidents.ts'
import { endMs, namedIn, type Step } from './scenario.ts'

/** Undefined unless exactly one of the kinds can be generated. */
export function soleFault(faults: readonly SearchFault[] = []): PropertyFault | undefined {
  const [first, ...others] = new Set(faults.filter(isPropertyFault))
  return others.length === 0 ? first : undefined
}

/** Empty for a fault that needs no step, such as packet loss or a wrong clock. */
export function drawsOf(fault: PropertyFault): readonly Draw[] {
  switch (fault) {
    case 'partition':
    case 'leave':
      return Object.entries(INCIDENTS).flatMap(([name, { draw }]) => (name === fault ? [draw] : []))
    case 'add':
      return [(_dice, host, atMs) => [{ atMs, do: 'add', host }]]
    case 'new-address':
      return [(_dice, host, atMs) => [{ atMs, do: 'restart', host, newAddress: true }]]
    // Only a stalled process fills its buffer, and only the port of an ended one refuses.
    case 'buffer':
      return drawsOf('pause')
    case 'refused':
      return drawsOf('crash')
    default:
      return [...Object.values(INCIDENTS), ...SINGLE].filter(({ kind }) => kind === fault).map(({ draw }) => draw)
  }
}

/** Whether a step could take away a process before the incident is done with it. */
export function preempts(step: Step, incident: readonly Step[]): boolean {
  if (step.do !== 'leave' && step.do !== 'restart') return false
  return step.atMs <= endMs({ steps: incident }) && incident.flatMap(namedIn).some(({ host }) => host === step.host)
}
