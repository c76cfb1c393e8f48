/** Warns of a direct call whose promise stays pending. If only a host's timer would resolve it, the call uses no API that could tell. */
import timers from 'node:timers'
import { promiseHooks } from 'node:v8'
import { isPending, isRunOpen, testActivity } from '../../service/activity.ts'
import { warnOnce } from '../../service/guard/warn.ts'
import { presentOwner, runHandler } from '../../service/owner.ts'
import { isCalledByProgram } from './direct.ts'
import { REMEDY } from './waiting.ts'

/** In real time: longer than real work such as a password hash, and shorter than a test runner's timeout. */
const PATIENCE_MS = 1000
/** Only the stack shows who makes a promise, so few are checked after each read of a service. */
const CHECKS_PER_READ = 64

/** Taken before a test can fake them. */
const { setTimeout, clearTimeout } = timers

/** Since the last run. Bound: the last `CHECKS_PER_READ`. */
const promises: Promise<unknown>[] = []
let checksLeft = 0
let timer: NodeJS.Timeout | undefined
let removeHook: (() => void) | undefined

export function watchPromises(): void {
  testActivity.on('read', () => {
    if (isRunOpen()) return
    checksLeft = CHECKS_PER_READ
    start()
  })
  testActivity.on('idle', start)
  testActivity.on('run', () => {
    stop()
    clearTimeout(timer)
    promises.length = 0
  })
}

function start(): void {
  if (checksLeft > 0) removeHook ??= runHandler(() => promiseHooks.onInit(check) as () => void)
}

function stop(): void {
  removeHook?.()
  removeHook = undefined
}

function check(promise: Promise<unknown>, parent: Promise<unknown> | undefined): void {
  if (parent !== undefined || presentOwner() !== undefined) return
  if (--checksLeft === 0) stop()
  if (!isCalledByProgram()) return
  if (promises.push(promise) > CHECKS_PER_READ) void promises.shift()
  clearTimeout(timer)
  timer = runHandler(() => setTimeout(warn, PATIENCE_MS).unref())
}

function warn(): void {
  if (!promises.splice(0).some(isPending)) return
  warnOnce(
    'waiting for a promise',
    `The test called a program's code directly, and its promise may be waiting for virtual time, which is not passing. ${REMEDY}`,
  )
}
