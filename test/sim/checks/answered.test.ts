import { expect, it } from 'vitest'
import { answeredChecker } from '../../../sim/checks/answered.ts'
import { History, memberOf } from './history.ts'

function joinAfterDeath(afterMs, fault = (_faults) => {}) {
  const history = new History(answeredChecker())
  const [observer, newcomer] = [history.member('a'), history.member('b')]
  observer.tells('join', memberOf('seed'))
  history.wait(7013)
  newcomer.sends('ack').running = false
  fault(history.faults)
  history.wait(afterMs)
  observer.tells('join', memberOf('b'))
  return history
}

it('passes while the last answer may be in flight', () => {
  expect(joinAfterDeath(480)).toMatchObject({ found: [], waived: [] })
})

it('fails later, also after a fault that was over before the answer', () => {
  const found = ['it joins although it cannot have answered: it has sent nothing for 2300 ms']
  expect(joinAfterDeath(2300).found).toEqual(found)
  expect(joinAfterDeath(2300, (faults) => faults.note('pause', 1000, 'a', 4000)).found).toEqual(found)
})

it('does not judge the first list of a joining member', () => {
  const history = new History(answeredChecker())
  history.member('b').running = false
  history.wait(3000)
  history.member('a').tells('join', memberOf('seed')).tells('join', memberOf('b'))
  expect(history.found).toEqual([])
})

it.each([
  ['a stall', (faults) => faults.note('pause', 7013, 'a', 9000)],
  ['a late datagram', (faults) => faults.noteDatagram('late', 9313, 'b', 'a')],
  ['a held datagram', (faults) => faults.noteDatagram('held', 7000, 'b', 'a')],
])('is waived after %s', (_title, fault) => {
  expect(joinAfterDeath(2300, fault)).toMatchObject({ found: [], waived: ['story'] })
})
