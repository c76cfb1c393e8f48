import { expect, it } from 'vitest'
import { settingsOf } from './settings.ts'

it('Phases keep their order and may repeat', () => {
  expect(settingsOf(['--members=128', '--phases=split,kill,split', '--wait=30', 'old'])).toMatchObject({
    systems: ['old'],
    members: 128,
    phases: ['split', 'kill', 'split'],
    waitMs: 30_000,
  })
})

it.each([
  ['members', '129'],
  ['members', '7'],
  ['runs', '1.5'],
  ['wait', 'long'],
  ['idle-rate', '0'],
  ['phases', 'kill,deploy'],
])('--%s %s is refused', (flag, value) => {
  expect(() => settingsOf([`--${flag}`, value])).toThrow(flag)
})
