/** A unit test with stubs for the pools. */
// #region test
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PoolCallContext } from 'rollcall'
import { describeItem, type Workers } from './shop.ts'

const stub = (url: string): Workers => ({ run: async (call) => call(url, {} as PoolCallContext) as never })

test('an item without stock keeps its price', async ({ mock }) => {
  mock.method(globalThis, 'fetch', async (url: string) =>
    url === 'http://price/tea' ? new Response('5') : new Response(null, { status: 404 }),
  )
  assert.equal(await describeItem([stub('http://price'), stub('http://stock')], 'tea'), 'tea costs 5, 0 in stock')
})
// #endregion
