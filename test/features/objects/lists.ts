/** Objects that are lists, in a database that every member reaches. A list shows each lost or doubled write. */
import { setTimeout as sleep } from 'node:timers/promises'
import { ownersOf } from '../../../src/index.ts'
import { createObjects } from '../../../src/features/objects/index.ts'
import { startMembers, warningsOf } from '../../support/members.ts'

/** A query takes effect after 1 ms, and its reply takes 1 ms more. */
export class Table {
  readonly rows = new Map()
  readonly counts = { load: 0, save: 0, version: 0 }

  load = (key) => this.query('load', () => structuredClone(this.rows.get(key) ?? { state: [] }))

  version = (key) => this.query('version', () => this.rows.get(key)?.version)

  save = (key, state, { expected, version }) => {
    const row = { state: structuredClone(state), version }
    return this.query('save', () => this.rows.get(key)?.version === expected && Boolean(this.rows.set(key, row)))
  }

  stored(key = 'k') {
    return this.rows.get(key)?.state ?? []
  }

  async query(name, effect) {
    this.counts[name]++
    await sleep(1)
    return sleep(1, effect())
  }
}

export const NO_DATABASE = { load: undefined, save: undefined, version: undefined }

export const outcome = (call) =>
  call.then(
    (value) => ({ value }),
    (error) => ({ error }),
  )

export const errorsOf = (results) => results.flatMap(({ error }) => error ?? [])

export const range = (length) => Array.from({ length }, (_, index) => index)

/** For `sim.call`: adds these items at once. */
export const addAll = (items) => (own) => Promise.all(items.map((item) => outcome(own.add('k', item))))

/** A script that passes on the library, and that a mutant fails. */
export type Guarantee = (start: typeof startLists) => Promise<void>

/**
 * Needs `answersNode()`. `settings(table, name, cluster)` adds to a member's options of `createObjects`, and with false the member
 * has no objects. `methods(objects, name)` adds to `add` and `all`. The other fields go to `startMembers`.
 */
export async function startLists({
  settings = (_table, _name, _cluster) => ({}),
  methods = (_objects, _name) => ({}),
  create = createObjects,
  ...rest
} = {}) {
  const table = new Table()
  const { load, save, version } = table
  function service({ cluster, name }) {
    const own = settings(table, name, cluster)
    if (own === false) return {}
    const objects = create(cluster, 'list', { load, save, version, ...own })
    const add = objects.write('add', (list, item) => list.push(item))
    return { add, all: objects.read('all', (list) => list), ...methods(objects, name) }
  }
  const { sim, names, members } = await startMembers({ service, ...rest })
  const ownerOf = (key = 'k') => ownersOf(sim.cluster(sim.running[0]).members(), key)[0].name
  return {
    sim,
    names,
    table,
    ownerOf,
    warnings: warningsOf(...members),
    otherThan: (host) => sim.running.find((name) => name !== host),
    stats: (host) => sim.cluster(host).stats().objectsByKind.list,
    /** Resolves with `{ value }` or `{ error }`. */
    call: (host, method, key = 'k', input?) => sim.call(host, (own) => outcome(own[method](key, input))),
    /** Each member has a side of its own, and lists nobody else. */
    async split() {
      sim.partition(...names.map((name) => [name]))
      await sim.runUntil(() => names.every((name) => sim.cluster(name).size === 1))
    },
  }
}
