import type { Database } from './core.ts'

const EMPTY = { type: 'list', values: [] }

/** The package copies a changed value for each listener, so each append would cost as much as the whole list. None reads it. */
export function omitValuesFromEvents({ mutations }: Database): void {
  const emit = mutations.emit.bind(mutations)
  mutations.emit = (event) => emit({ ...event, value: EMPTY })
}
