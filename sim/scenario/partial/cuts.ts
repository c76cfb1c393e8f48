/** The `cut` steps between the two sides of a partial partition. */
import type { FirewallRule } from '../../network/firewall.ts'
import type { Dice } from '../dice.ts'
import type { Step } from '../scenario.ts'

type Sides = Pick<Extract<Step, { readonly do: 'cut' }>, 'atMs' | 'from' | 'to'>

/** The shares that block only one direction. */
const ONE_WAY_CUTS = 1 / 3
const ONE_WAY_FIREWALLS = 1 / 2

/** Their number is coprime to that of the shapes, and to the cycles of turns. */
const RULES: readonly FirewallRule[] = [
  { stateful: true },
  { reject: true },
  { protocol: 'tcp' },
  { stateful: true, reject: true },
  { stateful: true, reject: true, protocol: 'tcp' },
]

export function plainCuts(dice: Dice, sides: Sides): readonly Step[] {
  const directions = directionsOf(sides)
  return dice.chance(ONE_WAY_CUTS) ? [dice.one(directions)] : directions
}

/** Consecutive values of `turn` take the rules in turn. */
export function firewallCuts(dice: Dice, sides: Sides, turn: number): readonly Step[] {
  const rule = RULES[turn % RULES.length] as FirewallRule
  const cut = { ...dice.one(directionsOf(sides)), ...rule }
  return [dice.chance(ONE_WAY_FIREWALLS) ? cut : { ...cut, both: true }]
}

function directionsOf({ atMs, from, to }: Sides): readonly Extract<Step, { readonly do: 'cut' }>[] {
  return [
    { atMs, do: 'cut', from, to },
    { atMs, do: 'cut', from: to, to: from },
  ]
}
