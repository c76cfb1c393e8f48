/** A unit test with stubs for the pools. */
// #region test
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { describeItem, type Workers } from './shop.ts'

const stub = (reply?: string): Workers => ({ run: async () => reply as never })

test('an item without stock keeps its price', async () => {
  assert.equal(await describeItem([stub('5'), stub()], 'tea'), 'tea costs 5, 0 in stock')
})
// #endregion
