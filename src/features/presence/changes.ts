import type { Emitter } from '../../cluster/client/emitter.ts'
import type { Member } from '../../cluster/view/member.ts'
import type { Entries } from './entries.ts'

/** Reports that these keys of the member's entries have changed. */
export function emitChange(emitter: Emitter, member: Member, { values }: Entries, keys: readonly string[]): void {
  if (keys.length === 0 || !emitter.has('change')) return
  const changed: string[] = []
  const deleted: string[] = []
  for (const key of keys) (values.has(key) ? changed : deleted).push(key)
  emitter.emit('change', Object.freeze({ member, changed: Object.freeze(changed), deleted: Object.freeze(deleted) }))
}
