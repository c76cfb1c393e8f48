import { describe, expect, it } from 'vitest'
import { Cluster } from '../../../src/index.ts'
import { changesOf, held, started, warningsOf } from './support.ts'

const withCode = (code) => expect.objectContaining({ code: `ROLLCALL_${code}` })

describe('Presence', () => {
  it('finds the entries of all members, and reports each batch once, also to its owner', async () => {
    const { sim, a, b } = await started()
    const logs = [changesOf(a), changesOf(b)]
    const live = b.presence.of('a')
    a.presence.set('online/ada', 1)
    a.presence.set('other', 2)
    expect(logs).toEqual([[], []])
    await sim.run(60)
    a.presence.set('other', 2)
    expect(a.presence.delete('unknown')).toBe(false)
    b.presence.set('online/ada', 3)
    expect(b.presence.find('online/')).toEqual([
      { member: b.member('a'), key: 'online/ada', value: 1 },
      { member: b.self, key: 'online/ada', value: 3 },
    ])
    await sim.run(60)
    for (const log of logs) expect(log).toEqual(['a +online/ada +other', 'b +online/ada'])
    expect([live.size, b.presence.of('nobody').size]).toEqual([2, 0])
  })

  it('gets the entries of one exact key, as find() lists them', async () => {
    const { sim, a, b, c } = await started(() => ({ readPresence: (raw) => raw ?? undefined }), ['a', 'b', 'c'])
    c.presence.set('ada', null)
    b.presence.set('ada', 2)
    a.presence.set('adam', 1)
    await sim.run(100)
    expect(b.presence.get('ada')).toEqual([
      { member: b.self, key: 'ada', value: 2 },
      { member: b.member('c'), key: 'ada', value: undefined },
    ])
    expect([b.presence.get('ad'), b.presence.get('adam')]).toEqual([[], b.presence.find('adam')])
    await sim.settle(c.leave())
    expect(b.presence.get('ada')).toHaveLength(1)
  })

  it('lets handlers write, and removes them', async () => {
    const { sim, a, b } = await started()
    let calls = 0
    const removed = () => (calls += 100)
    b.presence
      .on('change', removed)
      .once('change', () => b.presence.set('calls', ++calls))
      .off('change', removed)
    a.presence.set('x', 1)
    await sim.run(100)
    expect([calls, held(a, 'b')]).toEqual([1, { calls: 1 }])
  })

  it('copies values, and hands out read-only data', () => {
    const { presence } = new Cluster({ name: 'a' })
    const value = { rooms: [1] }
    presence.set('x', value)
    value.rooms.push(2)
    expect(() => presence.of('a').clear()).toThrow(withCode('STATE'))
    expect(() => presence.of('a').get('x').rooms.push(3)).toThrow(TypeError)
    expect(presence.of('a')).toEqual(new Map([['x', { rooms: [1] }]]))
  })

  it.each([
    ['OPTIONS', 'set', [7, 1]],
    ['OPTIONS', 'set', ['', 1]],
    ['OPTIONS', 'delete', [7]],
    ['OPTIONS', 'of', [{}]],
    ['OPTIONS', 'get', []],
    ['OPTIONS', 'find', [/x/]],
    ['OPTIONS', 'on', ['join', () => {}]],
    ['OPTIONS', 'on', ['change']],
    ['LIMIT', 'set', ['é'.repeat(513), 1]],
    ['LIMIT', 'set', ['x', new Uint8Array(65_537)]],
    ['MESSAGE', 'set', ['x', new Map()]],
  ])('throws %s from %s() and changes nothing (%#)', (code, method, values) => {
    const a = new Cluster({ name: 'a' })
    a.presence.set('x', 1)
    expect(() => a.presence[method](...values)).toThrow(withCode(code))
    expect(held(a)).toEqual({ x: 1 })
  })

  it('refuses set() for an observer and after leave(), but never delete()', async () => {
    expect(() => new Cluster({ observe: true, seeds: ['127.0.0.1:1'] }).presence.set('x', 1)).toThrow(withCode('STATE'))
    const { sim, a } = await started()
    a.presence.set('x', 1)
    await sim.settle(a.leave())
    expect(() => a.presence.set('y', 1)).toThrow(withCode('STATE'))
    expect(a.presence.delete('x')).toBe(true)
  })

  it('treats a value that readPresence rejects as absent', async () => {
    const { sim, a, b } = await started((name) =>
      name === 'b' ? { readPresence: (raw, key) => key + raw.toFixed(1) } : {},
    )
    const warnings = warningsOf(b)
    expect(() => b.presence.set('x', 'text')).toThrow(withCode('MESSAGE'))
    a.presence.set('x', 1)
    await sim.run(100)
    expect(held(b)).toEqual({ x: 'x1.0' })
    a.presence.set('x', 'text')
    a.presence.set('y', 2)
    await sim.run(100)
    expect([held(b), warnings, b.stats().presence.rejected]).toEqual([{ y: 'y2.0' }, ['ROLLCALL_MESSAGE'], 1])
  })
})
