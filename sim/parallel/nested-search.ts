/** A worker loads the user's module only for its export. If that module is also a test, its searches must not run there again. */
import { setTimeout as sleep } from 'node:timers/promises'

/** A module that is still loading this long after it asked for a search is taken to await it. */
const LOADING_MS = 1000

/** On the global object, since the module may import another copy of rollcall. Only a worker has it. */
const PHASE = Symbol.for('rollcall.worker-phase')
const shared = globalThis as { [PHASE]?: 'loading' | 'serving' }

let loadingTime: Promise<void> | undefined

export function isSearchWorker(): boolean {
  return shared[PHASE] !== undefined
}

export async function loadAsWorker<Loaded>(load: () => Promise<Loaded>): Promise<Loaded> {
  shared[PHASE] = 'loading'
  const loaded = await load()
  shared[PHASE] = 'serving'
  return loaded
}

/** Never resolves, unless a top-level await keeps the module from loading without the search. */
export async function holdNestedSearch(): Promise<void> {
  await (loadingTime ??= sleep(LOADING_MS))
  if (shared[PHASE] === 'serving') await new Promise(() => {})
}
