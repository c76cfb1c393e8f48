import { describe, expect, it } from 'vitest'
import { whyHint } from '../../src/runtime/joining/seed-report.ts'

const OWN = { host: '10.0.0.7', port: 8000 }
const at = (host: string) => ({ host, port: 7390 })

describe('The command in the warning about silent seeds', () => {
  it.each([
    ['0.0.0.0', '10.0.0.1', '10.0.0.7:8000 10.0.0.1:7390'],
    ['0.0.0.0', '127.0.0.2', '127.0.0.1:7390 127.0.0.2:7390'],
    ['127.0.0.3', '127.0.0.2', '127.0.0.3:7390 127.0.0.2:7390'],
    ['::', '::1', '"[::1]:7390" "[::1]:7390"'],
  ])('names a member bound to %s as the seed %s sees it', (bound, seed, operands) => {
    const [hint] = whyHint(OWN, at(bound), [at(seed)], () => ({ type: 'silent' }))
    expect(hint.split(': npx --no-install ')[1]).toBe(`rollcall why ${operands}`)
  })

  it('is left out if no seed is silent', () => {
    expect(whyHint(OWN, at('0.0.0.0'), [at('10.0.0.1')], () => ({ type: 'refused' }))).toEqual([])
  })
})
