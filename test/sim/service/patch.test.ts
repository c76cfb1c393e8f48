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
