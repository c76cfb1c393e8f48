import type { Database } from './core.ts'

/** The fields of every type of value. */
const EMPTY = {
  value: '',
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
  mutations.emit = (event) => emit(event.value ? { ...event, value: { ...EMPTY, type: event.value.type } } : event)
}
