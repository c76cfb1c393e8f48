import { describe, expect, it } from 'vitest'
import { PROBE_POLICIES } from '../../../src/protocol/detection/probe-policy.ts'
import { isProvenGone, isTarget, Prober } from '../../../src/protocol/detection/prober.ts'
import { retryOf, Sequences } from '../../../src/protocol/detection/sequences.ts'
import { claim, drawing } from '../support.ts'

const TIMING = { overdueMs: 500, lengthMs: 1000, lastPingLeadMs: undefined }

/** One probe of `b`, with the number 7, that starts at 100 ms. */
function begun(cause = 'round', { isRepeat = false, timing = TIMING } = {}) {
  const prober = new Prober()
  const probe = prober.begin(cause, claim('b'), 7, timing, isRepeat, 100)
  return { prober, probe, stepsAt: (now) => prober.takeSteps(now).map(({ kind }) => kind) }
}

/** Once overdue, after one refusal, after a stall, whether it counts as a probe of that name, and whether it is requested. */
const ROWS = [
  ['round', ['escalate'], 'ask-helpers', 'ended', true, false],
  ['suspicion', ['escalate'], 'ask-helpers', 'ended', true, false],
  ['witness', ['escalate'], 'ask-helpers', 'ended', true, false],
  ['missed', ['escalate'], 'ask-helpers', 'ended', true, false],
  ['request', ['escalate'], 'ask-helpers', 'ended', true, true],
  ['doubt', ['escalate'], 'ask-helpers', 'ended', true, false],
  ['last', [], 'wait', 'extended', true, false],
  ['gone', [], 'wait', 'ended', true, false],
  ['namesake', ['escalate'], 'wait', 'ended', false, false],
]

it('Every cause has a row below', () => expect(ROWS.map(([cause]) => cause)).toEqual(Object.keys(PROBE_POLICIES)))

describe.each(ROWS)('A probe with the cause %s', (cause, steps, afterRefusal, afterStall, isProbing, isRequested) => {
  it('P3 takes its steps when the ack is overdue, once', () => {
    const { prober, stepsAt } = begun(cause)
    expect(prober.earliest()).toBe(steps.length > 0 ? 600 : 1100)
    expect([599.9, 600, 601].map(stepsAt)).toEqual([[], steps, []])
    expect(prober.earliest()).toBe(1100)
  })

  it('P4 expires at its deadline', () => {
    const { prober, probe } = begun(cause)
    expect([prober.expired(1099.9), prober.expired(1100)]).toEqual([[], [probe]])
  })

  it('S8 reacts to a first refusal, and is proven by a second', () => {
    const { prober, probe, stepsAt } = begun(cause)
    expect([prober.onRefusal(probe, false, 150), isProvenGone(probe)]).toEqual([afterRefusal, false])
    expect([stepsAt(349.9), stepsAt(350)]).toEqual([[], ['connected-ping']])
    expect([prober.onRefusal(probe, false, 351), isProvenGone(probe)]).toEqual(['proven', true])
  })

  it('W2 is ended or extended by a stall, and always extended as a repeat', () => {
    const [first, repeat] = [begun(cause), begun(cause, { isRepeat: true })]
    const expected = afterStall === 'ended' ? [[first.probe], 0, 1100] : [[], 1, 1400]
    expect([first.prober.onStall(300), first.prober.size, first.probe.deadline]).toEqual(expected)
    expect([repeat.prober.onStall(300), repeat.probe.deadline]).toEqual([[], 1400])
  })

  it('counts as a probe of that name unless it is of a rival, and is requested only by the service', () => {
    const { prober, probe } = begun(cause)
    expect([prober.isProbing('b'), prober.isProbing('c'), probe.isRequested]).toEqual([isProbing, false, isRequested])
  })
})

describe('Any probe', () => {
  it('S6 repeats its ping once before the deadline, if its timing says so', () => {
    const { stepsAt } = begun('last', { timing: { overdueMs: 500, lengthMs: 500, lastPingLeadMs: 100 } })
    expect([499.9, 500, 501].map(stepsAt)).toEqual([[], ['ping'], []])
  })

  it('S8 is proven by one refusal that another member confirms', () => {
    const { prober, probe } = begun()
    expect(prober.onRefusal(probe, true, 150)).toBe('proven')
  })

  it('W2 is extended as a whole: helpers, the next connected ping and the deadline', () => {
    const { prober, probe } = begun('round', { isRepeat: true })
    prober.onRefusal(probe, false, 650)
    prober.onStall(300)
    expect(probe).toMatchObject({ startedAt: 100, overdueAt: 900, connectedPingAt: 1150, deadline: 1400 })
  })

  it('P6 takes one nack for each helper', () => {
    const { prober, probe } = begun()
    expect(prober.onNack(7)).toBe(false)
    prober.onSent(probe, 'ping-req', 600)
    expect([prober.onNack(8), prober.onNack(7), prober.onNack(7)]).toEqual([false, true, false])
  })

  it('P10 has six retries while data arrives from its target, all after the ack is overdue', () => {
    const { prober } = begun()
    const times = Array.from({ length: 1000 }, (_, index) => 100 + index)
    expect(prober.takeRetries(claim('c'), 900)).toEqual([])
    expect(times.filter((now) => prober.takeRetries(claim('b'), now).length > 0)).toEqual([
      672, 743, 815, 886, 958, 1029,
    ])
  })

  it('does not count a skipped connected ping as its latest ping', () => {
    const { prober, probe } = begun()
    prober.onSent(probe, 'connected-ping-skipped', 600)
    expect(probe).toMatchObject({ hasTriedPort: true, pingedAt: 100 })
  })

  it('P2 is found by its number or that of a repetition, until it has ended', () => {
    const { prober, probe } = begun()
    expect([7, retryOf(7), 9].map((sequence) => prober.find(sequence))).toEqual([probe, probe, undefined])
    prober.end(probe)
    expect([prober.find(7), prober.earliest()]).toEqual([undefined, Infinity])
  })

  it('P2 is acked only by the probed instance, at whatever incarnation', () => {
    const senders = [claim('b'), claim('b', { incarnation: 99 }), claim('b', { life: 2 }), claim('c')]
    expect(senders.map((sender) => isTarget(begun().probe, sender))).toEqual([true, true, false, false])
  })
})

it('P2 Sequences are drawn independently, so that no target knows the number of another ping', () => {
  const sequences = new Sequences(drawing(7, 0xffff_ffff, 0))
  expect([sequences.next(), sequences.next(), sequences.next()]).toEqual([7, 0xffff_ffff, 0])
})
