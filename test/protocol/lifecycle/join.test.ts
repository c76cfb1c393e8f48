import { describe, expect, it } from 'vitest'
import { at, claim, FULL, update, WAN } from '../support.ts'
import { peerNames, Rig, sourceOf } from './rig.ts'

function seeking(options = {}) {
  const rig = new Rig({ announced: false, ...options })
  rig.parts.join.start(true, rig.now)
  return { rig, ...rig.parts }
}

function phaseAt(join, nowMs: number) {
  join.checkPeers(at(nowMs))
  return join.phase
}

describe('A join', () => {
  it('ends once, when the peers on the list have acked', () => {
    const { rig, join, told, queue } = seeking()
    expect(join.phase).toBe('seeking')
    rig.list('b', 'c')
    expect([join.phase, rig.pinged()]).toEqual(['introducing', ['b', 'c']])
    rig.ack('b')
    expect(phaseAt(join, 1)).toBe('introducing')
    rig.ack('c')
    expect([phaseAt(join, 2), phaseAt(join, 3), told(), queue.size]).toEqual([
      'joined',
      'joined',
      ['announced', 'told 1', 'joined'],
      0,
    ])
  })

  it('V5 does not end while no peer reaches this member', () => {
    const { rig, join } = seeking()
    rig.list('b')
    rig.run(60_000)
    expect([phaseAt(join, 60_000), join.isReached]).toEqual(['introducing', false])
  })

  it.each([
    ['lan', 30, FULL],
    ['wan', 300, WAN],
  ])('under %s waits %i ms for further acks', (_profile, waitMs, settings) => {
    const { rig, join } = seeking({ settings })
    rig.list('b', 'c')
    rig.run(3)
    rig.ack('b')
    expect([join.awaitsAcksUntil(at(3)), phaseAt(join, waitMs + 2), phaseAt(join, waitMs + 3)]).toEqual([
      waitMs + 3,
      'introducing',
      'joined',
    ])
  })

  it('waits for the pings that lack credit, but for a request timeout at most', () => {
    const { rig, join } = seeking({ self: claim('a', { metadata: new Uint8Array(512) }) })
    rig.list(...peerNames(50))
    rig.run()
    const waits = [3, 23, 243].map((nowMs, index) => {
      rig.nowMs = nowMs
      rig.ack(`p${index}`)
      return join.awaitsAcksUntil(rig.now)
    })
    expect(waits).toEqual([33, 53, 250])
  })

  it('waits a request timeout for a seed that has yet to reply at its advertised address', () => {
    const { rig, join, know } = seeking()
    know('c')
    join.onList([update('b'), update('c')], sourceOf('b'), rig.now)
    rig.run()
    rig.ack('c')
    expect([phaseAt(join, 249), phaseAt(join, 250)]).toEqual(['introducing', 'joined'])
  })

  it('N4 sends nothing until the name is settled', () => {
    const { rig, join, detector, memberRules } = seeking()
    detector.conflict.isOpen = true
    rig.list('b')
    join.checkName(rig.now)
    expect([join.phase, memberRules.announced, rig.pinged()]).toEqual(['settling-name', false, []])
    detector.conflict.isOpen = false
    join.checkName(rig.now)
    expect([join.phase, rig.pinged()]).toEqual(['introducing', ['b']])
  })

  it('N4 announces itself after its timeout once the name is settled, and goes on seeking', () => {
    const { rig, join, detector, queue } = seeking()
    detector.conflict.isOpen = true
    join.onTimeout(rig.now)
    expect(queue.has('a')).toBe(false)
    detector.conflict.isOpen = false
    join.checkName(rig.now)
    expect([join.phase, queue.has('a')]).toEqual(['seeking', true])
  })

  it('ends at once if all seeds are this member, unless a lookup has failed', () => {
    const { rig, join, greetings } = seeking()
    greetings.onlySelf = true
    join.onSeedsResolved(false, rig.now)
    expect(join.phase).toBe('seeking')
    join.onSeedsResolved(true, rig.now)
    expect(join.phase).toBe('joined')
  })

  it('is gossiped if the list has nobody to ping', () => {
    const { rig, join, queue } = seeking()
    join.onList([], sourceOf('b'), rig.now)
    expect([join.phase, queue.has('a')]).toEqual(['joined', true])
  })

  it('of an observer needs no introduction', () => {
    const { rig, join } = seeking({ observes: true })
    rig.list('b')
    expect([join.phase, rig.pinged()]).toEqual(['joined', []])
  })
})
