/** Takes what the tasks of all members do: records it, tells the checkers, and fails the run for a failed assertion. */
import { printed } from '../../src/input/checks.ts'
import type { TaskActivity } from '../../src/runtime/task-activity.ts'
import { causeText, errorChain, fieldOf } from '../../src/input/thrown.ts'
import type { Checkers } from '../checks/checkers.ts'
import type { Journal } from '../kernel/journal.ts'
import { abridged } from '../kernel/long-lines.ts'
import type { Loop } from '../kernel/loop.ts'
import type { Scheduler } from '../kernel/scheduler.ts'
import type { TaskMember, TaskRecord, TaskRun } from '../kernel/task-record.ts'
import { errorText } from './plain-text.ts'

const LONGEST_ERROR = 300
/** Those of `node:assert`, Chai and Vitest, of Jest, and of Vitest's custom matchers. */
const ASSERTION_NAMES: ReadonlySet<unknown> = new Set(['AssertionError', 'JestAssertionError', 'JestExtendError'])

type Of<Type extends TaskActivity['type']> = Extract<TaskActivity, { type: Type }>

const PLACES: Readonly<Record<Of<'error'>['source'], string>> = {
  task: 'the task',
  cleanup: 'the cleanup',
  handler: 'the call handler',
}

interface Parts {
  readonly record: TaskRecord
  readonly scheduler: Pick<Scheduler, 'nowMs'>
  readonly journal: Journal
  readonly loop: Loop
  readonly checks: Checkers | undefined
}

export class TaskWatch {
  readonly #parts: Parts

  constructor(parts: Parts) {
    this.#parts = parts
  }

  take(member: TaskMember, activity: TaskActivity): void {
    const { record, scheduler, checks } = this.#parts
    const { nowMs } = scheduler
    const { name } = activity
    if (activity.type === 'set') {
      checks?.watchTasks()
      return record.set(member, name, activity, nowMs)
    }
    if (activity.type === 'close') return record.set(member, name, undefined, nowMs)
    const key = String(activity.key)
    const run = record.openRun(member, name, key)
    switch (activity.type) {
      case 'start':
        this.#note(member, 'starts task', activity)
        return this.#onStart(record.start(member, name, key, nowMs))
      case 'abort':
        this.#note(member, `aborts task (${activity.kind})`, activity)
        return run && record.update(run, { abort: { atMs: nowMs, kind: activity.kind } }, nowMs)
      case 'error':
        // The caller gets a handler's error, and the run goes on.
        if (run !== undefined && activity.source !== 'handler')
          record.threw(run, abridged(errorText(activity.error), LONGEST_ERROR))
        return this.#onError(member, activity)
      case 'unstoppable':
        return run && record.update(run, { isUnstoppable: true }, nowMs)
      case 'end':
        return run && record.end(run, nowMs)
    }
  }

  #onStart(run: TaskRun): void {
    this.#parts.checks?.taskStarted(run)
  }

  #onError({ host }: TaskMember, { name, key, source, error }: Of<'error'>): void {
    const assertion = errorChain(error).find(isAssertionError)
    if (assertion === undefined) return
    // The first line tells failures apart, and shrinking may meet this one at another key.
    const headline = `an assertion failed in the tasks ${JSON.stringify(name)} on ${host.name}: ${causeText(error)}`
    const place = `It was in ${PLACES[source]} of the key ${printed(key)}.`
    this.#parts.loop.fail('SIMULATION_UNCAUGHT', `${headline}\n${place}`, { cause: error })
  }

  /** All that a host does alike to the keys of one name shares a line. */
  #note({ host }: TaskMember, what: string, { name, key }: Of<'start' | 'abort'>): void {
    const detail = `${printed(key)} of ${JSON.stringify(name)}`
    this.#parts.journal.note('task', host.name, what, detail, `${host.name} ${what} ${name}`)
  }
}

/** By its fields, since a program has its own copy of each library. */
function isAssertionError(error: unknown): boolean {
  return (
    fieldOf(error, 'code') === 'ERR_ASSERTION' ||
    fieldOf(error, 'matcherResult') !== undefined ||
    [error, fieldOf(error, 'constructor')].some((named) => ASSERTION_NAMES.has(fieldOf(named, 'name')))
  )
}
