/** The path and type of every value in a JSON document, with `*` for indexes. */
function fieldsOf(value: unknown, path = ''): string[] {
  if (typeof value !== 'object' || value === null) return [`${path}: ${typeof value}`]
  return [
    path,
    ...Object.entries(value).flatMap(([key, inner]) => fieldsOf(inner, `${path}.${key.replace(/^\d+$/, '*')}`)),
  ]
}

/** The fields of an earlier JSON document that a later one lacks, or has with another type. */
export function missingFields(before: unknown, now: unknown): string[] {
  const kept = new Set(fieldsOf(now))
  return fieldsOf(before).filter((field) => !kept.has(field))
}
