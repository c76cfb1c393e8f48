import { expect, it } from 'vitest'
import { Lists } from './lists.ts'

/** a and c are on one side, and b is on the other. */
function formed() {
  const clock = { now: 7 }
  const lists = new Lists(() => clock.now)
  const names = ['a', 'b', 'c']
  names.forEach((name, index) => lists.add(name, index % 2))
  for (const name of names) for (const other of names) lists.record(name, 'join', other)
  clock.now = 31
  return lists
}

it('A repeated event does not move the time since which the lists are right', () => {
  const lists = formed()
  lists.record('a', 'join', 'b')
  expect(lists.rightSince).toBe(7)
})

it('A newcomer must list everybody, and everybody must list it', () => {
  const lists = formed()
  lists.add('d', 1)
  expect([lists.wrongEntries, lists.rightSince]).toEqual([7, undefined])
})

it('A false leave counts once, and the lists are right only from its repair', () => {
  const lists = formed()
  lists.record('a', 'leave', 'b')
  lists.record('a', 'leave', 'b')
  expect([lists.rightSince, lists.takeFalseLeaves(), lists.takeFalseLeaves()]).toEqual([undefined, 1, 0])
  lists.record('a', 'join', 'b')
  expect(lists.rightSince).toBe(31)
})

it('A stopped member must leave every list, and its own list is ignored', () => {
  const lists = formed()
  lists.record('c', 'join', 'ghost')
  lists.remove('c')
  lists.record('c', 'leave', 'a')
  lists.record('a', 'leave', 'c')
  expect(lists.rightSince).toBeUndefined()
  lists.record('b', 'leave', 'c')
  expect([lists.rightSince, lists.takeFalseLeaves()]).toEqual([31, 0])
  lists.record('a', 'join', 'c')
  expect(lists.rightSince).toBeUndefined()
})

it('In a split only a leave within one side is false', () => {
  const lists = formed()
  lists.setSplit(true)
  expect(lists.wrongEntries).toBe(4)
  for (const name of ['a', 'c']) {
    lists.record(name, 'leave', 'b')
    lists.record('b', 'leave', name)
  }
  expect([lists.rightSince, lists.takeFalseLeaves()]).toEqual([31, 0])
  lists.record('a', 'leave', 'c')
  lists.setSplit(false)
  expect([lists.wrongEntries, lists.takeFalseLeaves()]).toEqual([5, 1])
})
