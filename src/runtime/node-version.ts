import { RollcallError } from '../errors.ts'

/**
 * npm only warns of `engines`, and an older Node would first fail when a peer arrives. The check is for a built-in of
 * Node 26, since Bun and Deno report other versions.
 */
export function requireNode26(): void {
  if (typeof Map.prototype.getOrInsertComputed === 'function') return
  throw new RollcallError('ROLLCALL_OPTIONS', 'rollcall needs Node 26 or later; upgrade Node, or install rollcall 0.18')
}
