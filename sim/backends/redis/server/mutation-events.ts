import type { Database } from './core.ts'

/** The fields of every type of collection. */
const EMPTY = {
  values: [],
  fields: [],
  members: [],
  entries: [],
  groups: [],
  lastId: {},
  maxDeletedEntryId: {},
}

/** The package copies a changed value for each listener, so an append would cost as much as its list. They read only the type. */
export function omitValuesFromEvents({ mutations }: Database): void {
  const emit = mutations.emit.bind(mutations)
  mutations.emit = (event) => {
    const type = event.value?.type
    emit(type === undefined || type === 'string' ? event : { ...event, value: { type, ...EMPTY } })
  }
}
