/** Warns when a test starts work on a host and then lets no virtual time pass, since it may be waiting for ever. */
import timers from 'node:timers'
import { isPending, isRunOpen, testActivity } from '../../service/activity.ts'
import { warnOnce } from '../../service/guard/warn.ts'
import { mainProcess } from '../../service/main-process.ts'
import { runHandler } from '../../service/owner.ts'
import { replace } from '../answers.ts'

/** In real time. It decides only whether there is a warning. */
const PATIENCE_MS = 100
const MAX_WAITS = 100
const UNSETTLED_TOP_LEVEL_AWAIT = 13
export const REMEDY = 'Use sim.call(), or pass the promise to sim.settle().'

/** Taken before a test can fake them. */
const { setTimeout, clearTimeout } = timers

interface Wait {
  readonly host: string
  readonly what: string
  readonly promise: Promise<unknown> | undefined
}

/** Since the last run. Bound: the last `MAX_WAITS`. */
const waits: Wait[] = []
let timer: NodeJS.Timeout | undefined
/** The host whose service the test has last read since the last run, unless it was warned afterwards. */
let lastHost: string | undefined

export function watchWaiting(): void {
  testActivity.on('run', forget)
  testActivity.on('promise', (host, promise) => expectRun(host, 'a method', promise))
  testActivity.on('read', (host) => void (lastHost = isRunOpen() ? undefined : host))
  // Under Jest, a listener for each test file would exceed Node's limit.
  replace(mainProcess, 'emit', (original, self, given) => {
    const result = Reflect.apply(original, self, given)
    if (given[0] === 'exit') warnAtExit()
    return result
  })
}

/** A promise that only a host's timer would resolve involves no API. Node then exits without naming the cause, and runs no more ticks. */
function warnAtExit(): void {
  if (lastHost === undefined || mainProcess.exitCode !== UNSETTLED_TOP_LEVEL_AWAIT) return
  const message = `The test ended at an await after it had used the service of ${lastHost}, whose work needs virtual time. ${REMEDY}`
  mainProcess.emit('warning', Object.assign(new Error(message), { name: 'Warning', code: 'SIMULATION_OUTSIDE' }))
}

/** Warns unless a run begins soon, or the promise settles without one. */
export function expectRun(host: string, what: string, promise?: Promise<unknown>): void {
  if (isRunOpen()) return
  if (waits.push({ host, what, promise }) > MAX_WAITS) waits.shift()
  timer = timer?.refresh() ?? runHandler(() => setTimeout(warn, PATIENCE_MS))
}

function warn(): void {
  const wait = waits.find(({ promise }) => promise === undefined || isPending(promise))
  waits.length = 0
  timer = undefined
  if (wait === undefined) return
  lastHost = undefined
  warnOnce(
    `waiting for ${wait.what}`,
    `The test called code of ${wait.host} directly, and ${wait.what} now waits for virtual time, which is not passing. ${REMEDY}`,
  )
}

function forget(): void {
  clearTimeout(timer)
  waits.length = 0
  timer = lastHost = undefined
}
