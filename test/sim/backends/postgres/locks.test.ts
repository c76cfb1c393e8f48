import { expect, it } from 'vitest'
import { ERRORS } from '../../../../sim/backends/postgres/server/errors.ts'
import { AdvisoryLocks } from '../../../../sim/backends/postgres/server/locks.ts'

const exclusive = (pid: number, key: string) => ({ pid, key, isShared: false, endsWithTransaction: false })
const shared = (pid: number, key: string) => ({ ...exclusive(pid, key), isShared: true })

it('only a holder passes a waiter, until that is interrupted', async () => {
  const locks = new AdvisoryLocks()
  locks.tryLock(shared(1, 'a'))
  const first = locks.wait(exclusive(2, 'a'))
  expect([locks.tryLock(shared(1, 'a')), locks.tryLock(shared(3, 'a'))]).toEqual([true, false])
  const second = locks.wait(shared(3, 'a'))
  locks.interrupt(2, ERRORS.cancel)
  expect([await first, await second]).toEqual([ERRORS.cancel, true])
})

it('only the members of a cycle are deadlocked', () => {
  const locks = new AdvisoryLocks()
  for (const pid of [0, 1, 2]) locks.tryLock(exclusive(pid, `${pid}`))
  for (const pid of [0, 1, 2, 3]) void locks.wait(exclusive(pid, `${(pid + 1) % 3}`))
  expect([0, 1, 2, 3].map((pid) => locks.checkDeadlock(pid))).toEqual([true, true, true, false])
})

it('resolves a cycle that only the order of a queue causes', () => {
  const locks = new AdvisoryLocks()
  locks.tryLock(shared(1, 'a'))
  locks.tryLock(exclusive(3, 'b'))
  for (const lock of [exclusive(2, 'a'), shared(3, 'a'), exclusive(1, 'b')]) void locks.wait(lock)
  expect(locks.checkDeadlock(1)).toBe(false)
  expect(locks.heldBy(3)).toContainEqual(shared(3, 'a'))
})
