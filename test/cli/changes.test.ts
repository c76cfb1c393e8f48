import { expect, it } from 'vitest'
import { changesText } from '../../src/cli/changes.ts'

const member = (metadata, address = '10.0.0.2:7390') => ({ name: 'api-7d9f8c6b5-x2k4p', address, metadata })

it.each([
  [{ zone: 'a', weight: 1 }, { zone: 'a', weight: 2 }, 'weight: 1 → 2'],
  [{ load: { cpu: 0.2, heap: 7 } }, { load: { cpu: 0.7, heap: 7 } }, 'load.cpu: 0.2 → 0.7'],
  [{ old: null }, { added: { a: 1 } }, 'old: null → (none), added: (none) → {"a":1}'],
  [{ a: 1, b: 2 }, { b: 2, a: 1 }, ''],
  [{ port: 1 }, { port: '1' }, 'port: 1 → "1"'],
  [{ tags: {} }, { tags: [] }, 'tags: {} → []'],
  [{ shards: [1, { id: 2 }] }, { shards: [1, { id: 3 }] }, 'shards[1].id: 2 → 3'],
  [{ shards: [1, 2, 3] }, { shards: [1, 3] }, 'shards: […,2,…] → […]'],
  [{ shards: [1, 1] }, { shards: [1, 1, 1] }, 'shards: […] → […,1]'],
  [{ shards: [] }, { shards: [4] }, 'shards: [] → [4]'],
  [{}, { 'a.b': 1, constructor: 2 }, '"a.b": (none) → 1, constructor: (none) → 2'],
  ['starting', 'ready', 'metadata: "starting" → "ready"'],
  [null, { zone: 'a' }, 'metadata: null → {"zone":"a"}'],
  [[1, 2], [1, 3], 'metadata[1]: 2 → 3'],
])('shows the change from %j to %j', (before, after, text) => {
  expect(changesText(member(before), member(after))).toBe(text)
})

it('shows the former address, and no metadata that has stayed', () => {
  expect(changesText(member({ zone: 'a' }), member({ zone: 'a' }, '10.0.0.9:7390'))).toBe('moved from 10.0.0.2:7390')
})

it('lets neither a key nor a value steer the terminal', () => {
  expect(changesText(member({}), member({ '\u009b2J': '\u001b[2J\u202e' }))).toMatch(/^[ -~→]+$/)
})
