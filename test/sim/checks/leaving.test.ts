import { describe, expect, it } from 'vitest'
import { blamelessChecker } from '../../../sim/checks/blameless.ts'
import { endedLivesChecker } from '../../../sim/checks/ended-lives.ts'
import { leavingClaimChecker, leavingEventChecker } from '../../../sim/checks/leaving.ts'
import { turnChecker } from '../../../sim/checks/turn.ts'
import { LEAVING_BIT } from '../../../src/protocol/types.ts'
import { claimOf, History, memberOf, type Writer } from './history.ts'

const leavingClaim = (name: string) => ({ ...claimOf(name, 'alive', 6), features: LEAVING_BIT })
const leavingMember = { ...memberOf('b'), leaving: true }

function drain(writer: Writer): Writer {
  writer.cluster.state = 'leaving'
  writer.running = false
  return writer.holds(leavingClaim(writer.life.name))
}

describe("The checker of a member's own flag", () => {
  it('accepts a drain and its leave', () => {
    const history = new History(leavingClaimChecker())
    drain(history.member('a').joins('a', 5)).holds(claimOf('a', 'left', 7))
    expect(history.found).toEqual([])
  })

  it('finds a flag without leave(), and one that is taken back', () => {
    const history = new History(leavingClaimChecker())
    history.member('a').joins('a', 5).holds(leavingClaim('a'))
    drain(history.member('b').joins('b', 5)).holds(claimOf('b', 'alive', 7))
    expect(history.found).toEqual(['it claims to be leaving while it is running', 'it takes back that it is leaving'])
  })
})

describe('The checker of the flag in events', () => {
  it('accepts a successor without the flag', () => {
    const history = new History(leavingEventChecker())
    drain(history.member('b'))
    const observer = history.member('a').tells('join', memberOf('b')).tells('update', leavingMember)
    observer.tells('leave', leavingMember, 'left').tells('join', memberOf('b', 'alive', 'b-2'))
    expect(history.found).toEqual([])
  })

  it('finds the flag on a running member, and an event that takes it back', () => {
    const history = new History(leavingEventChecker())
    history.member('b')
    history.member('a').tells('join', leavingMember).tells('update', memberOf('b'))
    expect(history.found).toEqual([
      'join shows it as leaving, although it runs',
      'update no longer shows it as leaving',
    ])
  })
})

describe('A draining member', () => {
  /** Pings once a second for ten minutes, and returns the first violation. */
  function ping(history: History, from: Writer, to?: Writer) {
    for (let second = 0; second < 600 && history.found.length === 0; second++) {
      history.wait(1000)
      from.sends('ping', 100, to)
    }
    return history.found[0]
  }

  it('is not removed without a cause', () => {
    const history = new History(blamelessChecker())
    drain(history.member('b'))
    history.member('a').joins('b', 6).judges('b', 'suspect').judges('b', 'gone')
    expect(history.found).toEqual([expect.stringContaining('it is removed although it runs')])
  })

  it.each([false, true])('must probe all peers until its flush (flushing: %s)', (isFlushing) => {
    const history = new History(turnChecker())
    const [probed] = [history.member('b'), history.member('c')]
    const leaver = drain(history.member('a').joins('b', 5).joins('c', 5))
    if (isFlushing) leaver.life.onFlush()
    expect(ping(history, leaver, probed)).toEqual(isFlushing ? undefined : expect.stringContaining('not probed c'))
  })

  it.each([false, true])('may stay listed unless it is killed (killed: %s)', (isKilled) => {
    const history = new History(endedLivesChecker())
    drain(history.member('b')).ended = isKilled
    const found = ping(history, history.member('a').joins('b', 6))
    expect(found).toEqual(isKilled ? expect.stringContaining('it still lists b') : undefined)
  })
})
