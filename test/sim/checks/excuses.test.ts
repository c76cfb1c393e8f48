import { expect, it } from 'vitest'
import { isFound } from '../../../sim/checks/excuses.ts'
import { turnChecker } from '../../../sim/checks/turn.ts'
import { claimOf, History } from './history.ts'

it.each([
  ['0.0.0.0', '10.0.0.2', true], ['::', '10.0.0.2', true], ['::', 'fd00::2', true], ['0.0.0.0', 'fd00::2', false],
])('a member bound to %s finds one at %s, which leads to it: %s', (bound, host, found) => {
  const history = new History(turnChecker())
  const [a, b] = [history.member('a', { host: bound }), history.member('b')]
  a.holds({ ...claimOf('b', 'alive', 1), address: { host, port: 7390 } })
  expect(isFound({ hostsAt: () => ['b'] }, a.life, b.life)).toBe(found)
  expect(isFound({ hostsAt: () => [] }, a.life, b.life)).toBe(false)
})
