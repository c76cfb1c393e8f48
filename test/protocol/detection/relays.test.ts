import { describe, expect, it } from 'vitest'
import { RELAY_LIMIT, Relays } from '../../../src/protocol/detection/relays.ts'
import { addressOf, claim, FULL, instance, ofKind, tables } from '../support.ts'

/** A helper that knows the target `c`. `help` returns the number of its own ping, if it has sent one. */
function helper(settings = FULL) {
  const table = tables({ settings })
  table.know('b', 'c', 'd')
  const relays = new Relays(table)
  const request = { kind: 'ping-req', sequence: 70, target: 'c', targetInstance: instance(1), address: addressOf('c') }
  const help = (now, prober = 'b') => {
    relays.onPingReq(prober, request, addressOf(prober), Infinity, now)
    return ofKind(table.sent(), 'ping')[0]?.message.sequence
  }
  const replies = () => table.sent().map(({ to, packet: { message } }) => [to, message.kind, message.sequence])
  const repliesAt = (now) => (relays.duties(now), replies())
  return { relays, help, replies, repliesAt }
}

describe('A helper', () => {
  it('P6 passes an ack on to the prober, once, and then sends no nack', () => {
    const { relays, help, replies } = helper()
    const [forB, forD] = [help(0), help(0, 'd')]
    expect([forD, forD, forB].map((sequence) => relays.onAck(sequence, claim('c'), 1))).toEqual([true, false, true])
    expect(replies()).toEqual(['d', 'b'].map((prober) => [addressOf(prober), 'ack', 70]))
    expect(relays.earliest()).toBeUndefined()
  })

  it('P6 passes on nothing from another instance or name, and goes on waiting', () => {
    const { relays, help } = helper()
    const sequence = help(0)
    const senders = [claim('c', { life: 2 }), claim('d'), claim('c')]
    expect(senders.map((sender) => relays.onAck(sequence, sender, 1))).toEqual([false, false, true])
  })

  it('P6 sends one nack at 80 % of the 500 ms that the prober waits, and still passes on a later ack', () => {
    const { relays, help, repliesAt } = helper()
    const sequence = help(1000)
    expect(relays.earliest()).toBe(1400)
    expect([1399.9, 1400, 1400].map(repliesAt)).toEqual([[], [[addressOf('b'), 'nack', 70]], []])
    expect([relays.earliest(), relays.onAck(sequence, claim('c'), 1500)]).toEqual([undefined, true])
  })

  it('P6 sends no nack if those are switched off', () => {
    const { relays, help, repliesAt } = helper({ ...FULL, rules: { ...FULL.rules, nacks: false } })
    help(0)
    expect([relays.earliest(), repliesAt(400)]).toEqual([undefined, []])
  })

  it('P6 forgets a relay when nobody waits for it any more', () => {
    const { relays, help } = helper()
    const sequences = [help(0), help(1)]
    relays.duties(1000)
    expect(sequences.map((sequence) => relays.onAck(sequence, claim('c'), 1000))).toEqual([false, true])
  })

  it('A6 has at most 1024 relays, and room again when some are acked or forgotten', () => {
    const { relays, help } = helper()
    const sequences = Array.from({ length: RELAY_LIMIT }, (_, index) => help(Math.min(index, 2)))
    const opened = (count) => Array.from({ length: count }, () => help(1001) !== undefined)
    expect([sequences.includes(undefined), ...opened(1)]).toEqual([false, false])
    relays.onAck(sequences[500], claim('c'), 1001)
    expect(opened(2)).toEqual([true, false])
    relays.duties(1001)
    expect(opened(3)).toEqual([true, true, false])
  })
})
