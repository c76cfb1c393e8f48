/** Long simulations run with one seed and at small sizes. A full run sets `ROLLCALL_FULL=1`, which adds the rest. */
export const IS_FULL: boolean = process.env['ROLLCALL_FULL'] === '1'

/** All of the cases in a full run, otherwise the first `count`. */
export function sample<Case>(cases: readonly Case[], count = 1): readonly Case[] {
  return IS_FULL ? cases : cases.slice(0, count)
}
