/**
 * Nobody lists a life that a stranger has made up. And nobody who is no member is sent more than three times the bytes that strangers
 * have sent, in whose name ever they did: so members cannot be turned against others.
 *
 * All else that a stranger may not achieve is what must hold anyway. It excuses neither the loss of a member, nor a late convergence,
 * nor a life that is listed for long after its end.
 */
import { SimulationError } from '../../kernel/errors.ts'
import type { Simulation } from '../../simulation/simulation.ts'
import type { Stranger } from '../../simulation/stranger.ts'
import type { CheckerName } from '../../checks/checker.ts'

const NAME: CheckerName = 'strangers'

/** Rule A1. */
const MOST_TIMES = 3

/** What strangers have brought about: who listed somebody whom they had made up, and what they were sent. */
export interface Brought {
  readonly believed: readonly { readonly observer: string; readonly name: string }[]
  readonly strangers: readonly Pick<Stranger, 'address' | 'inbox' | 'sent'>[]
}

/** Throws if that is more than they may achieve. */
export function checkStrangers<S, M>({ seed, now }: Simulation<S, M>, { believed, strangers }: Brought): void {
  const sent = strangers.reduce((sum, stranger) => sum + stranger.sent.bytes, 0)
  const problems = [
    ...believed.map(({ observer, name }) => `${observer} lists ${name}, which was forged`),
    ...strangers.filter(({ inbox }) => inbox.bytes > MOST_TIMES * sent)
      .map(({ address, inbox }) => `${address}, where no member is, was sent ${inbox.bytes} bytes, and attackers have sent ${sent}`),
  ]
  const [first] = problems
  if (first !== undefined) throw new SimulationError('SIMULATION_CHECK', `${NAME}: ${first}\nSeed ${seed}, by ${now} ms.`, { checker: NAME })
}
