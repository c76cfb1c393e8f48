import { expect, it } from 'vitest'
import { plainText } from '../../../sim/simulation/plain-text.ts'

it.each([
  [new Uint8Array([1, 2, 3]), '<3 bytes>'],
  [Buffer.from('tea'), '<3 bytes>'],
  [new Float32Array(2), '<8 bytes>'],
  [new ArrayBuffer(1), '<1 byte>'],
  [new Map(), '[object Map]'],
])('The trace shows %o as %s', (update, text) => {
  expect(plainText({ update })).toBe(`{"update":"${text}"}`)
})
