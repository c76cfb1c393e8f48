/**
 * A version is a UUID, followed by the last write of each recent writer, newest first. Those entries tell whether a
 * refused save was applied after all, as when a database client sends a query twice. Other programs replace only the UUID.
 *
 * Versions are stored in users' databases, so their form must not change.
 */
import { createHash } from 'node:crypto'
import { hexDigits, type Random } from '../../protocol/tools/random.ts'

const WRITERS = 8
/** An entry has ten characters for the writer, and ten for its write. */
const HALF = 10
const FORM = /^.{36} ([\w-]{20}(?: [\w-]{20})*)$/

/** Makes the versions of one writer. */
export function versionsOf(random: Random): (expected: string | undefined) => string {
  const writer = hexDigits(random).slice(-HALF)
  return (expected) => {
    const [high, low] = [hexDigits(random), hexDigits(random)]
    const uuid = `${high.slice(0, 8)}-${high.slice(8, 12)}-4${high.slice(13)}-8${low.slice(1, 4)}-${low.slice(4)}`
    const others = entriesOf(expected).filter((entry) => !entry.startsWith(writer))
    return [uuid, writer + low.slice(-HALF), ...others.slice(0, WRITERS - 1)].join(' ')
  }
}

/** Whether a refused save was applied by an earlier attempt. Undefined if the version that was found proves neither. */
export function wasSaved(sent: string, expected: string | undefined, found: string | undefined): boolean | undefined {
  // The refusal has no visible reason, so the load may be stale. Or the row is gone, with its proof.
  if (found === expected || found === undefined) return undefined
  const entries = entriesOf(found)
  if (entries.includes(entriesOf(sent)[0] as string)) return true
  // Entries drop out oldest first. So while one from before the save is left, the save's own would be too.
  return entriesOf(expected).some((entry) => entries.includes(entry)) ? false : undefined
}

/** A missing version, or one of another form, has one entry, which all writers derive alike. */
function entriesOf(version: string | undefined): readonly string[] {
  const entries = FORM.exec(version ?? '')?.[1]?.split(' ')
  return (
    entries ?? [
      createHash('sha256')
        .update(String(version))
        .digest('base64url')
        .slice(0, 2 * HALF),
    ]
  )
}
