import { describe, expect, it } from 'vitest'
import { HolderHint } from '../../../src/features/lease/holder-hint.ts'
import { resolveSettings } from '../../../src/features/lease/settings.ts'
import { Voter } from '../../../src/features/lease/voter.ts'
import { claim } from '../../protocol/support.ts'

const SETTINGS = resolveSettings('job', { voters: ['v'], leaseMs: 4000 })
const TOKEN = 7919
const [B, C] = [claim('b', { life: 0xb }), claim('c', { life: 0xc })]

/** The voter has granted `TOKEN` to `B`, in round 1 at 4001 ms. The returned function sends it a request, and gives the verdict. */
function voterThatHasGranted() {
  const sent = []
  const wallClock = () => 0
  const hint = new HolderHint(SETTINGS.leaseMs, wallClock)
  const context = { settings: SETTINGS, hint, wallClock, send: (_, message) => sent.push(message), emit() {} }
  const voter = new Voter(context, false, 0)
  const ask = (candidate, action, { round, token = TOKEN, atMs }) => {
    const { name: lease, fingerprint } = SETTINGS
    voter.onRequest(candidate, { kind: 'lease-request', lease, fingerprint, action, round, token }, atMs)
    return sent.splice(0).find(({ kind }) => kind === 'lease-reply')?.verdict
  }
  expect(ask(B, 'acquire', { round: 1, atMs: 4001 })).toBe('granted')
  return ask
}

describe('A voter that has granted a token', () => {
  it.each([
    [TOKEN - 1, 'stale'],
    [TOKEN, 'stale'],
    [TOKEN + 1, 'granted'],
  ])('calls the token %i of the next candidate %s', (token, verdict) => {
    const ask = voterThatHasGranted()
    expect(ask(C, 'acquire', { round: 1, token, atMs: 8003 })).toBe(verdict)
  })

  it('does not grant it to the same candidate for a second term', () => {
    const ask = voterThatHasGranted()
    ask(B, 'release', { round: 1, atMs: 4013 })
    expect(ask(B, 'acquire', { round: 2, atMs: 4019 })).toBe('stale')
  })

  it('grants it again when the request is repeated, or the term renewed', () => {
    const ask = voterThatHasGranted()
    expect(ask(B, 'acquire', { round: 1, atMs: 4013 })).toBe('granted')
    expect(ask(B, 'renew', { round: 2, atMs: 5003 })).toBe('granted')
  })
})
