import { expect, it } from 'vitest'
import { replace } from '../../../sim/node/answers.ts'
import { patchConstructor, replaceGetter } from '../../../sim/node/patching.ts'
import { collectWarnings } from './warnings.ts'

const warnings = collectWarnings()

const PATCHES: [string, (holder: object) => void][] = [
  ['patchConstructor', (holder) => patchConstructor([holder], 'Api', () => ({}))],
  ['replace', (holder) => replace(holder, 'Api', () => 1)],
  ['replaceGetter', (holder) => replaceGetter(holder, 'Api', () => 1)],
]

it.each(PATCHES)('%s replaces an export that is a getter', (_, patch) => {
  function Api(): void {}
  const holder = Object.defineProperty({}, 'Api', { configurable: true, get: () => Api })
  patch(holder)
  expect([Reflect.get(holder, 'Api') === Api, warnings]).toEqual([false, []])
})

it.each(PATCHES)('%s warns of an export that cannot be replaced', (_, patch) => {
  function Api(): void {}
  patch(Object.freeze({ Api }))
  expect(warnings).toEqual([expect.stringContaining('cannot replace Api')])
})
