/** The operator that keeps a member down, or a link broken, for as long as other faults last. */
import type { Dice } from '../dice.ts'
import { crashAndRestart } from '../harsh/steps.ts'
import { endMs, type Step } from '../scenario.ts'

/** Generates the other faults, among the members that still run. */
export type FaultsAmong = (members: readonly string[]) => readonly Step[]

/** The first member is spared, since it may be the only seed through which the others can return. */
export function withMemberDown(
  dice: Dice,
  members: readonly string[],
  atMs: number,
  faultsAmong: FaultsAmong,
): readonly Step[] {
  const host = dice.one(members.slice(1))
  const steps = faultsAmong(members.filter((other) => other !== host))
  return [...crashAndRestart({ host, atMs, forMs: endMs({ steps }) - atMs }), ...steps]
}

/** A heal opens every link, so the cut is renewed in the same instant, which lets no packet through. */
export function withBrokenLink(
  dice: Dice,
  members: readonly string[],
  atMs: number,
  faultsAmong: FaultsAmong,
): readonly Step[] {
  const ends = dice.some(members, 2)
  const cutAt = (ms: number): Step => ({ atMs: ms, do: 'cut', from: ends.slice(0, 1), to: ends.slice(1), both: true })
  const steps = faultsAmong(members)
  const untilMs = endMs({ steps: steps.filter((step) => step.do !== 'call') })
  const healsMs = new Set(steps.flatMap((step) => (step.do === 'heal' && step.atMs < untilMs ? step.atMs : [])))
  return [cutAt(atMs), ...steps, ...Array.from(healsMs, cutAt), { atMs: endMs({ steps }), do: 'heal' }]
}
