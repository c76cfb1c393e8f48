import { expect, it } from 'vitest'
import { Member } from './member.ts'
import { claim, LAN, packet } from './support.ts'

it('An address that a hello suggested is confirmed by another hello, but not by its duplicate', () => {
  const member = new Member(LAN, 'b')
  const floating = { host: '10.0.0.200', port: 7390 }
  const hello = (digit) =>
    packet(claim('b'), { kind: 'hello', nonce: digit.repeat(16), purpose: 'repair', to: floating })
  member.hear(hello('1'))
  member.input((engine, now) => engine.move(floating, now))
  member.hear(hello('1'))
  expect(member.engine.join.isReached).toBe(false)
  member.hear(hello('2'))
  expect(member.engine.join.isReached).toBe(true)
})
