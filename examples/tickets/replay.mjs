// replay.mjs
import property from './property.mjs'
import { test } from 'node:test'
import { checkProperty } from 'rollcall/sim'

test('an order counts once if its connection breaks', async () => {
  await checkProperty({ ...property, replay: new URL('./scenario.json', import.meta.url), output: true })
})
