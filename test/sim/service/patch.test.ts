import { runInNewContext } from 'node:vm'
import { expect, it } from 'vitest'
import { patch } from '../../../sim/service/guard/patch.ts'

it("keeps a property's flags and restores it on the global object of a vm context, such as Jest's", () => {
  const sandbox = runInNewContext('globalThis')
  const before = Object.getOwnPropertyDescriptor(sandbox, 'Date')
  const undo = patch(sandbox, 'Date', () => 'patched')
  expect(Object.getOwnPropertyDescriptor(sandbox, 'Date')).toEqual({ ...before, value: 'patched' })
  undo()
  expect(Object.getOwnPropertyDescriptor(sandbox, 'Date')).toEqual(before)
})

it('leaves a mock that was installed over the patch', () => {
  const holder = { now: 'real' }
  const undo = patch(holder, 'now', () => 'patched')
  holder.now = 'mock'
  undo()
  expect(holder.now).toBe('mock')
})

it.each([
  ['function', { value: () => 'real', writable: true }],
  ['getter', { get: () => () => 'real' }],
])('wraps a %s only once for each of two copies whose runs overlap', (_, property) => {
  const holder = Object.defineProperty({}, 'read', { ...property, configurable: true })
  const [one, other] = ['one', 'other'].map((name) => (read) => () => `${name} ${read()}`)
  let undoOne = patch(holder, 'read', one)
  for (let run = 0; run < 3; run++) {
    const undoOther = patch(holder, 'read', other)
    undoOne()
    undoOne = patch(holder, 'read', one)
    expect(holder.read()).toBe('other one real')
    undoOther()
  }
  expect(holder.read()).toBe('one real')
})
