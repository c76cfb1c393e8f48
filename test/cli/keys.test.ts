import { describe, expect, it } from 'vitest'
import { advise } from '../../src/cli/keys/advice.ts'
import { reportLines } from '../../src/cli/keys/report.ts'
import type { MemberKeys } from '../../src/cli/keys/survey.ts'

const STAGES = [['old'], ['old', 'new'], ['new', 'old'], ['new']]
const member = (name: string, fields: Partial<MemberKeys> = {}): MemberKeys => ({
  name,
  address: `${name}:7390`,
  state: 'alive',
  fingerprints: ['old'],
  sealing: 'require',
  ...fields,
})
const expected = { fingerprints: ['old'], ignored: [], leastMembers: 1 }

describe('The advice of rollcall keys', () => {
  it('offers a step only when all members and the key file are at one stage', () => {
    for (const [one, other, file] of STAGES.flatMap((a) => STAGES.flatMap((b) => STAGES.map((c) => [a, b, c])))) {
      const members = [member('a', { fingerprints: one }), member('b', { fingerprints: other })]
      const { safeSteps, incompatible } = advise({ members, silentSeeds: [] }, { ...expected, fingerprints: file })
      expect(safeSteps.length > 0).toBe(one === file && other === file)
      expect(incompatible.includes('a')).toBe(Math.abs(STAGES.indexOf(one) - STAGES.indexOf(file)) > 1)
    }
  })

  it.each<[string, Partial<MemberKeys>]>([
    ['suspect', { state: 'suspect' }],
    ['failed', { state: 'failed', fingerprints: null }],
    ['keys differ', { fingerprints: null }],
    ['sealing is behind', { sealing: 'send' }],
  ])('names a member with "%s" until it is ignored', (text, fields) => {
    const survey = { members: [member('a'), member('b', fields)], silentSeeds: [] }
    expect(reportLines(survey, advise(survey, expected), expected, 80).join('\n')).toContain(
      `No further step is safe yet:\n  b: ${text}`,
    )
    expect(advise(survey, { ...expected, ignored: ['b'] }).safeSteps).toEqual(['add'])
  })

  it('offers no step with a silent seed or too few members', () => {
    const advice = advise({ members: [member('a')], silentSeeds: ['b:7390'] }, { ...expected, leastMembers: 2 })
    expect(advice).toMatchObject({ safeSteps: [], blockers: [{ reason: 'silent' }, { reason: 'too-few' }] })
  })
})
