/** A direct call keeps the real clocks and timers, so that it can end between two runs. That gives a warning. */
import timers from 'node:timers'
import timerPromises from 'node:timers/promises'
import { testActivity } from '../../service/activity.ts'
import { warnInCondition } from '../../service/guard/conditions.ts'
import { findGuards } from '../../service/guard/guards.ts'
import { warnOnce } from '../../service/guard/warn.ts'
import { presentCondition, presentOwner } from '../../service/owner.ts'
import { replace } from '../answers.ts'
import { isCalledByProgram } from './direct.ts'

/** Only the stack shows the caller. A test's own loop over the clock must stay fast, so few uses follow each read of a service. */
const CHECKS_PER_READ = 8

let checksLeft = 0

/** Must be called before the clocks and timers are patched, so that the calls of hosts do not get here. */
export function watchRealTime(): void {
  testActivity.on('read', () => {
    if (presentCondition() === undefined) checksLeft = CHECKS_PER_READ
  })
  for (const start of findGuards('node', 'clock', (_, api) => noteClockRead(api))) start()
  for (const holder of [globalThis, timers, timerPromises]) {
    for (const name of ['setTimeout', 'setInterval']) {
      replace(holder, name, (original, self, given) => {
        if (presentOwner() === undefined) warnInDirectCall(name)
        return Reflect.apply(original, self, given)
      })
    }
  }
}

export function noteClockRead(api: string): void {
  if (presentOwner() !== undefined) return
  if (presentCondition() === undefined) warnInDirectCall(api)
  else warnInCondition(api)
}

function warnInDirectCall(api: string): void {
  if (checksLeft === 0) return
  checksLeft--
  if (!isCalledByProgram()) return
  warnOnce(
    'real time in a direct call',
    `The test called a program's code directly, so ${api} used the real clock. Run that code with sim.call().`,
  )
}
