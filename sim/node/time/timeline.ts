/** The performance timeline of each process, and its observers. Entries that Node itself records, such as `gc` and `http`, never appear. */
import perfHooks from 'node:perf_hooks'
import { inspect } from 'node:util'
import { answer, replace, type SimulatedNode } from '../answers.ts'
import { Immediate } from './immediate.ts'
import { patchConstructor, perProcess } from '../patching.ts'
import { PERFORMANCE_PROTOTYPE } from './uptime.ts'
import { GLOBALS } from '../realms.ts'

export interface Entry {
  readonly name: string
  readonly entryType: 'mark' | 'measure' | 'function'
  readonly startTime: number
  readonly duration: number
  readonly detail: unknown
}

/** Bound: what the process has not cleared or disconnected, as in Node. */
interface Timeline {
  entries: Entry[]
  /** The time of the latest mark of each name. */
  readonly marks: Map<string, number>
  readonly observers: Set<Observer>
}

export const timelineOf: (node: SimulatedNode) => Timeline = perProcess((): Timeline => ({
  entries: [],
  marks: new Map(),
  observers: new Set(),
}))

/** An instance of a class whose constructor Node keeps private. */
function instanceOf<Fields extends object>(className: string, fields: Fields): Fields {
  const { prototype } = Reflect.get(perfHooks, className) as { prototype: object }
  return Object.create(prototype, {
    ...Object.getOwnPropertyDescriptors(fields),
    toJSON: { value: () => ({ ...fields }) },
    [inspect.custom]: { value: undefined },
  }) as Fields
}

const ENTRY_CLASSES = { mark: 'PerformanceMark', measure: 'PerformanceMeasure', function: 'PerformanceEntry' } as const

export function createEntry(fields: Entry): Entry {
  return instanceOf(ENTRY_CLASSES[fields.entryType], fields)
}

export function publish(node: SimulatedNode, entry: Entry): Entry {
  const { entries, observers } = timelineOf(node)
  if (entry.entryType !== 'function') entries.push(entry)
  for (const observer of observers) observer.offer(entry)
  return entry
}

function select(entries: readonly Entry[], name?: string, type?: string): Entry[] {
  return entries
    .filter((entry) => (name === undefined || entry.name === name) && (type === undefined || entry.entryType === type))
    .sort((a, b) => a.startTime - b.startTime)
}

type EntryList = Record<'getEntries' | 'getEntriesByName' | 'getEntriesByType', (...args: string[]) => Entry[]>

function listOf(entries: readonly Entry[]): EntryList {
  return {
    getEntries: () => select(entries),
    getEntriesByName: (name, type) => select(entries, String(name), type),
    getEntriesByType: (type) => select(entries, undefined, String(type)),
  }
}

interface ObserveOptions {
  readonly entryTypes?: readonly string[]
  readonly type?: string
  readonly buffered?: boolean
}

class Observer {
  readonly #node: SimulatedNode
  readonly #callback: (list: EntryList) => void
  readonly #pending: Entry[] = []
  #types = new Set<string>()

  constructor(node: SimulatedNode, callback: (list: EntryList) => void) {
    this.#node = node
    this.#callback = callback
  }

  observe({ entryTypes, type, buffered }: ObserveOptions): void {
    const { entries, observers } = timelineOf(this.#node)
    observers.add(this)
    if (type === undefined) {
      this.#types = new Set(entryTypes)
      return
    }
    this.#types.add(type)
    if (buffered === true) for (const entry of select(entries, undefined, type)) this.offer(entry)
  }

  disconnect(): void {
    timelineOf(this.#node).observers.delete(this)
    this.#types.clear()
    this.#pending.length = 0
  }

  takeRecords(): Entry[] {
    return this.#pending.splice(0)
  }

  offer(entry: Entry): void {
    if (!this.#types.has(entry.entryType)) return
    if (this.#pending.length === 0) new Immediate(this.#node, () => this.#deliver())
    this.#pending.push(entry)
  }

  #deliver(): void {
    if (this.#pending.length > 0) this.#callback(instanceOf('PerformanceObserverEntryList', listOf(this.takeRecords())))
  }
}

export function patchTimeline(): void {
  for (const method of ['getEntries', 'getEntriesByName', 'getEntriesByType'] as const) {
    answer<unknown, string[]>(PERFORMANCE_PROTOTYPE, method, (node, args, _, validate) => {
      validate(...args)
      return listOf(timelineOf(node).entries)[method](...args)
    })
  }
  answer<unknown, string[]>(PERFORMANCE_PROTOTYPE, 'clearMarks', (node, [name]) =>
    clear(timelineOf(node), 'mark', name),
  )
  answer<unknown, string[]>(PERFORMANCE_PROTOTYPE, 'clearMeasures', (node, [name]) =>
    clear(timelineOf(node), 'measure', name),
  )
  // Otherwise simulated requests would fill the buffer of the real process.
  for (const method of ['markResourceTiming', 'clearResourceTimings', 'setResourceTimingBufferSize'])
    answer(PERFORMANCE_PROTOTYPE, method, () => undefined)
  patchObservers()
}

function clear(timeline: Timeline, type: Entry['entryType'], name: string | undefined): void {
  timeline.entries = timeline.entries.filter(
    (entry) => entry.entryType !== type || (name !== undefined && entry.name !== String(name)),
  )
  if (type !== 'mark') return
  if (name === undefined) timeline.marks.clear()
  else timeline.marks.delete(String(name))
}

function patchObservers(): void {
  const observers = new WeakMap<object, Observer>()
  patchConstructor<[callback: (list: EntryList, observer: object) => void]>(
    [...GLOBALS, perfHooks],
    'PerformanceObserver',
    (node, [callback], construct) => {
      const real = construct(callback)
      observers.set(real, new Observer(node, (list) => callback.call(real, list, real)))
      return real
    },
  )
  const { prototype } = perfHooks.PerformanceObserver
  replace(prototype, 'observe', (original, self, [options]) => {
    const observer = observers.get(self as object)
    const { entryTypes, type } = Object(options) as ObserveOptions
    const isValid = type === undefined ? Array.isArray(entryTypes) : entryTypes === undefined
    return observer !== undefined && isValid
      ? observer.observe(options as ObserveOptions)
      : original.call(self, options)
  })
  for (const method of ['disconnect', 'takeRecords'] as const) {
    replace(prototype, method, (original, self) => {
      const observer = observers.get(self as object)
      return observer === undefined ? original.call(self) : observer[method]()
    })
  }
}
