/** The errors have the shapes that these clients reject with. */
import { expect, it } from 'vitest'
import { isOnlyAbort } from '../src/input/thrown.ts'

const REASON = new Error('the term has ended')
const BUG = new TypeError('rows is not iterable')

const named = (name, fields = {}) => Object.assign(new Error('aborted'), { name, ...fields })

class APIUserAbortError extends Error {}

it.each([
  ['fetch', REASON],
  ['node:timers', named('AbortError', { cause: REASON })],
  ['node-fetch', named('AbortError')],
  ['axios', named('CanceledError')],
  ['got', named('AbortError', { cause: {} })],
  ['gaxios', named('Error', { error: named('AbortError') })],
  ['openai', new APIUserAbortError('Request was aborted.')],
  ['Elasticsearch', named('RequestAbortedError')],
  ['execa', named('ExecaError', { cause: REASON })],
  ['Promise.any()', new AggregateError([REASON, named('AbortError')])],
  ['await using', named('SuppressedError', { error: named('AbortError'), suppressed: REASON })],
])('The error of %s is only an abort', (_, error) => {
  expect(isOnlyAbort(error, REASON)).toBe(true)
})

it.each([
  ['a bug', BUG],
  ['a deadline', named('AbortError', { cause: named('TimeoutError') })],
  ['an abort for a reason of its own', named('AbortError', { cause: 'the disk is full' })],
  ['a bug in a clean-up', named('SuppressedError', { error: BUG, suppressed: REASON })],
  ['an aggregate with a bug', new AggregateError([REASON, BUG])],
  ['a wrapper of nothing', named('RequestError', { cause: {} })],
  ['null', null],
  [
    'a value that cannot be read',
    new Proxy(
      {},
      {
        get: () => {
          throw BUG
        },
      },
    ),
  ],
])('%s is more than an abort', (_, error) => {
  expect(isOnlyAbort(error, REASON)).toBe(false)
})
