/** Which keys the members have set, and who has run them. The checker, the rule for false passes and the report all read this. */
import type { AbortKind } from '../../src/runtime/task-activity.ts'

/** Of runs, and of the times in which a key was set. */
const MAX_KEPT = 250_000
/** A run that is interrupted sooner may not have reached the line that throws. */
export const PROVING_MS = 1000

/** One `Cluster` of a process. */
export interface TaskMember {
  readonly host: { readonly name: string; readonly number: number }
  /** Its option `cluster`. */
  readonly tag: string
  readonly cluster: object | undefined
}

export interface TaskRun {
  readonly group: TaskGroup
  readonly key: string
  readonly member: TaskMember
  readonly fromMs: number
  /** The earliest at which the member can have got the key. It may have kept it since a run that has failed. */
  readonly heldFromMs: number
  abort?: { readonly atMs: number; readonly kind: AbortKind }
  /** The first that its task or its cleanup threw. */
  error?: { readonly text: string; readonly isBeforeAbort: boolean }
  isUnstoppable?: true
  /** `byProcess` is a verb, such as `crashed`, if the end of its process has cut the run short. */
  end?: { readonly atMs: number; readonly byProcess: string | undefined }
}

/** A time in which at least one member had set a key. */
export interface Demand {
  readonly group: TaskGroup
  readonly key: string
  readonly fromMs: number
  toMs: number | undefined
}

export interface KeyState {
  readonly key: string
  /** How many members have set it. */
  setters: number
  demand: Demand | undefined
  /** The runs that have not ended. */
  open: readonly TaskRun[]
  /** For each member that may restart it: the run that has failed. */
  paused: readonly TaskRun[]
  changedMs: number
}

/** Whether no run has begun, each has thrown or was interrupted at once, or one has done its work. */
export type TaskProgress = 'none' | 'begun' | 'worked'

interface List {
  readonly keys: readonly (string | number)[]
  readonly minHosts: number
}

/** The tasks of one name in one cluster. */
export class TaskGroup {
  readonly name: string
  /** Those that have called `set()`, and have not closed. */
  readonly hosts: Map<TaskMember, List> = new Map()
  /** The numbers of all machines that have had one of them. */
  readonly hostNumbers: Set<number> = new Set()
  /** When a host was last added or removed. */
  hostsChangedMs: number = 0
  /** Bound: the keys that are set or run. */
  readonly keys: Map<string, KeyState> = new Map()
  /** The keys that are set and have no run, or have more runs than they should, not counting those that are stopping. */
  readonly unsettled: Set<KeyState> = new Set()
  /** Whether a key was ever set. */
  hadKeys: boolean = false
  /** Of the runs that have ended. */
  progress: TaskProgress = 'none'
  /** The last that a task threw before its abort. */
  lastError: string | undefined

  constructor(name: string) {
    this.name = name
  }

  /** The other hosts leave keys to one that waits for more hosts, so this concerns all keys. */
  get lacksHosts(): boolean {
    return this.hosts.values().some(({ minHosts }) => minHosts > this.hosts.size)
  }

  progressAt(nowMs: number): TaskProgress {
    const open = this.keys.values().flatMap((state) => state.open)
    return open.reduce((best, run) => furthest(best, progressOf(run, nowMs)), this.progress)
  }
}

export function furthest(one: TaskProgress, other: TaskProgress): TaskProgress {
  return one === 'worked' || other === 'none' ? one : other
}

function progressOf({ fromMs, abort, error, end }: TaskRun, nowMs: number): TaskProgress {
  const ranMs = (abort?.atMs ?? nowMs) - fromMs
  // A task may return, or drop its key, as soon as its work is done.
  const isDone =
    abort?.kind === 'failed' || (abort?.kind === 'dropped' && (ranMs > 0 || (end !== undefined && error === undefined)))
  return error?.isBeforeAbort !== true && (isDone || ranMs >= PROVING_MS) ? 'worked' : 'begun'
}

/** Whether nobody has told it to stop, although that could be done. */
export function isActive({ abort, isUnstoppable }: TaskRun): boolean {
  return abort === undefined && isUnstoppable === undefined
}

export class TaskRecord {
  /** Key: the cluster's tag and the name. Bound: the service's own calls. */
  readonly groups: Map<string, TaskGroup> = new Map()
  /** In the order of their starts. */
  readonly runs: TaskRun[] = []
  readonly demands: Demand[] = []
  /** From here on, those two lack entries. The groups stay complete. */
  fullMs: number = Infinity

  /** Without a list, the member is no host any more. */
  set(member: TaskMember, name: string, list: List | undefined, nowMs: number): void {
    const id = groupId(member, name)
    const group =
      list === undefined ? this.groups.get(id) : this.groups.getOrInsertComputed(id, () => new TaskGroup(name))
    if (group === undefined) return
    const before = group.hosts.get(member)
    if (list?.minHosts !== before?.minHosts) group.hostsChangedMs = nowMs
    if (list === undefined) group.hosts.delete(member)
    else group.hosts.set(member, list)
    if (list !== undefined) group.hostNumbers.add(member.host.number)
    const [old, keys] = [new Set(before?.keys.map(String)), new Set(list?.keys.map(String))]
    group.hadKeys ||= keys.size > 0
    for (const key of keys.difference(old)) this.#change(group, key, nowMs, (state) => state.setters++)
    for (const key of old.difference(keys)) this.#change(group, key, nowMs, (state) => state.setters--)
  }

  start(member: TaskMember, name: string, key: string, nowMs: number): TaskRun {
    const group = this.groups.getOrInsertComputed(groupId(member, name), () => new TaskGroup(name))
    const previous = group.keys.get(key)?.paused.find((run) => run.member === member)
    const run: TaskRun = { group, key, member, fromMs: nowMs, heldFromMs: previous?.heldFromMs ?? nowMs }
    this.#keep(this.runs, run)
    this.#change(group, key, nowMs, (state) => {
      state.open = [...state.open, run]
      if (previous !== undefined) state.paused = state.paused.filter((other) => other !== previous)
    })
    return run
  }

  /** Undefined if the member's last run of that key has ended. */
  openRun(member: TaskMember, name: string, key: string): TaskRun | undefined {
    const state = this.groups.get(groupId(member, name))?.keys.get(key)
    return state?.open.find((run) => run.member === member)
  }

  update(run: TaskRun, fields: Pick<TaskRun, 'abort' | 'isUnstoppable'>, nowMs: number): void {
    this.#change(run.group, run.key, nowMs, () => Object.assign(run, fields))
  }

  threw(run: TaskRun, text: string): void {
    run.error ??= { text, isBeforeAbort: run.abort === undefined }
    if (run.abort === undefined) run.group.lastError = text
  }

  end(run: TaskRun, nowMs: number, byProcess?: string): void {
    const { group, key, abort } = run
    run.end = { atMs: nowMs, byProcess }
    group.progress = furthest(group.progress, progressOf(run, nowMs))
    this.#change(group, key, nowMs, (state) => {
      state.open = state.open.filter((other) => other !== run)
      if (abort?.kind === 'failed') state.paused = [...state.paused, run]
    })
  }

  /** The process of that host has ended. `how` is a verb, such as `crashed`. */
  endProcess(host: TaskMember['host'], how: string, nowMs: number): void {
    const isOwn = ({ member }: TaskRun): boolean => member.host === host
    for (const group of this.groups.values()) {
      for (const member of group.hosts.keys()) if (member.host === host) this.set(member, group.name, undefined, nowMs)
      for (const state of group.keys.values()) {
        for (const run of state.open) if (isOwn(run)) this.end(run, nowMs, how)
        if (state.paused.length > 0) state.paused = state.paused.filter((run) => !isOwn(run))
      }
    }
  }

  #change(group: TaskGroup, key: string, nowMs: number, change: (state: KeyState) => void): void {
    const state = group.keys.getOrInsertComputed(key, newKeyState)
    change(state)
    state.changedMs = nowMs
    const isSet = state.setters > 0
    if (isSet && state.demand === undefined) {
      state.demand = { group, key, fromMs: nowMs, toMs: undefined }
      this.#keep(this.demands, state.demand)
    } else if (!isSet && state.demand !== undefined) {
      state.demand.toMs = nowMs
      state.demand = undefined
    }
    const hasTooMany = state.open.filter(isActive).length > Number(isSet)
    if (hasTooMany || (isSet && state.open.length === 0)) group.unsettled.add(state)
    else group.unsettled.delete(state)
    if (!isSet && state.open.length === 0) group.keys.delete(key)
  }

  #keep<Item extends { readonly fromMs: number }>(items: Item[], item: Item): void {
    if (items.length === MAX_KEPT) this.fullMs = Math.min(this.fullMs, item.fromMs)
    if (this.fullMs === Infinity) items.push(item)
  }
}

function groupId({ tag }: TaskMember, name: string): string {
  return `${tag.length} ${tag}${name}`
}

function newKeyState(key: string): KeyState {
  return { key, setters: 0, demand: undefined, open: [], paused: [], changedMs: 0 }
}
