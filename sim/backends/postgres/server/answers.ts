/** What the functions of `functions.ts` do for a client. */
import { ERRORS, TIMEOUTS, unknownSetting } from './errors.ts'
import type { Answer, Question } from './functions.ts'
import { refusalOf, warnOf } from './limits.ts'
import type { Lock } from './locks.ts'
import type { Session } from './session.ts'
import { DATABASE_OID } from './settings.ts'

export function answer(session: Session, question: Question): Answer {
  const {
    pid,
    step,
    database: { clients, locks },
  } = session
  const once = (act: () => Answer | void): Answer => session.once(question.join(), act)
  switch (question[0]) {
    case 'lock':
    case 'tryLock':
    case 'unlock': {
      const [kind, key, isShared, endsWithTransaction] = question
      const lock = { pid, key, isShared, endsWithTransaction }
      if (kind === 'unlock') return once(() => unlock(session, lock))
      if (kind === 'tryLock') return once(() => tryLock(session, lock))
      if (step === undefined) return tryLock(session, lock) || refusalOf('testWait')
      return step.once(question.join(), () => tryLock(session, lock) || waitFor(session, lock))
    }
    case 'unlockAll':
      return once(() => locks.release(sessionLocks(session)))
    case 'locks':
      return once(() => locks.rows(DATABASE_OID))
    case 'cancel':
    case 'terminate':
      return once(() => {
        const [kind, target] = question
        // Statements take no time, so another client's can be cancelled only while it waits for a lock.
        if (kind === 'cancel') locks.interrupt(target, ERRORS.cancel)
        else clients.get(target)?.close(ERRORS.shutdown)
        return target === pid ? ERRORS.cancel : clients.has(target)
      })
    case 'pid':
      return pid
    case 'set':
      session.settings.changed(question[1])
      return true
    case 'emptySetting': {
      const [, name, mayBeMissing] = question
      if (!session.settings.lacks(name)) return ''
      return mayBeMissing ? null : unknownSetting(name)
    }
    case 'output':
      return step === undefined ? question[2] : step.output(question[1], question[2])
    case 'sequence':
      warnOf('sequence')
      return true
    case 'sleep':
      return question[1] <= 0 || refusalOf('sleep')
  }
}

function sessionLocks({ database, pid }: Session): Lock[] {
  return database.locks.heldBy(pid).filter(({ endsWithTransaction }) => !endsWithTransaction)
}

function tryLock(session: Session, lock: Lock): boolean {
  const isHeld = session.database.locks.tryLock(lock)
  if (isHeld) releaseWithTransaction(session, lock)
  return isHeld
}

function releaseWithTransaction(session: Session, lock: Lock): void {
  if (lock.endsWithTransaction) session.defer(() => session.database.locks.release([lock]))
}

function unlock(session: Session, { key, isShared }: Lock): boolean {
  const held = sessionLocks(session).find((lock) => lock.key === key && lock.isShared === isShared)
  if (held !== undefined) session.database.locks.release([held])
  return held !== undefined
}

function waitFor(session: Session, lock: Lock): Promise<Answer> {
  const { engine, locks } = session.database
  const after = (setting: string, act: () => void): NodeJS.Timeout | undefined => {
    const ms = Number(engine.native.setting(setting))
    return ms > 0 ? setTimeout(act, ms) : undefined
  }
  const timers = [
    after('statement_timeout', () => locks.interrupt(lock.pid, TIMEOUTS.statement_timeout)),
    after('lock_timeout', () => locks.interrupt(lock.pid, TIMEOUTS.lock_timeout)),
    after('deadlock_timeout', () => {
      if (locks.checkDeadlock(lock.pid)) locks.interrupt(lock.pid, ERRORS.deadlock)
    }),
  ]
  releaseWithTransaction(session, lock)
  return locks.wait(lock).finally(() => timers.forEach((timer) => clearTimeout(timer)))
}
