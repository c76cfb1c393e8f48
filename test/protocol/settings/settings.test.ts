import { describe, expect, it } from 'vitest'
import { number, problemsOf } from '../../../src/input/checks.ts'
import { PROFILES, profileSettings, SETTING_NAMES, SETTING_RULES, settingConflicts } from '../../../src/protocol/settings/settings.ts'
import { LAN } from '../support.ts'

describe.each(PROFILES)('The profile %s', (profile) => {
  const settings = profileSettings(profile)

  it('gives each setting a value that may be written', () => {
    expect(Object.keys(settings).sort()).toEqual([...SETTING_NAMES, 'rules'].sort())
    for (const name of SETTING_NAMES) expect([name, problemsOf(settings[name], number(SETTING_RULES[name]))]).toEqual([name, []])
  })

  it('has no two settings that contradict each other', () => {
    expect(settingConflicts(settings)).toEqual([])
  })
})

describe('Settings between each other', () => {
  it('leave helpers the rest of the interval: a timeout as long as the interval is refused with both numbers', () => {
    expect(settingConflicts({ ...LAN, probeIntervalMs: 500, probeTimeoutMs: 499 })).toEqual([])
    expect(settingConflicts({ ...LAN, probeIntervalMs: 500, probeTimeoutMs: 500 })).toEqual([expect.stringMatching(/\(500\).*\(500\)/)])
  })
})
