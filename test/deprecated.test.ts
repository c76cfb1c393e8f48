import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { resolveOptions } from '../src/cluster/options.ts'
import { deprecate } from '../src/deprecated.ts'
import { bounds } from '../src/index.ts'
import { Town } from './cluster/virtual-clusters.ts'

describe('The interface of 0.1', () => {
  it('has start().members, without changing the JSON of the result', async () => {
    const town = new Town()
    const [first] = await town.members(1)
    const started = await town.settled(town.make('second', { seeds: [first.self.address] }).start())
    expect([started.members, JSON.stringify(started)]).toEqual([2, '{"joined":true,"size":2}'])
  })

  it('accepts and ignores expert', () => {
    const expert = { buddy: false }
    expect(resolveOptions(Object.freeze({ expert, port: '1' }))).toEqual(resolveOptions({ port: 1 }))
    expect(bounds({ members: 3, expert })).toEqual(bounds({ members: 3 }))
  })

  it('emits each deprecation notice once', () => {
    const emitWarning = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    onTestFinished(() => emitWarning.mockRestore())
    deprecate('ROLLCALL_TEST', 'notice')
    deprecate('ROLLCALL_TEST', 'notice')
    expect(emitWarning.mock.calls).toEqual([['notice', { type: 'DeprecationWarning', code: 'ROLLCALL_TEST' }]])
  })

  it('starts an observer without seeds, with one warning', async () => {
    const town = new Town()
    const observer = town.make('observer', { observe: true })
    const warnings = []
    observer.on('warning', ({ code, message }) => warnings.push(`${code}: ${message}`))
    const starting = observer.start()
    await town.run(100)
    expect(observer.state).toBe('running')
    expect(await starting).toEqual({ joined: true, size: 0 })
    await town.run(120_000)
    expect(warnings).toEqual([expect.stringContaining('ROLLCALL_NO_SEED: this observer has no seeds')])
  })

  it('delivers metadata of more than 64 values', async () => {
    const town = new Town()
    const [first, second] = await town.members(2)
    const metadata = { shards: Array.from({ length: 200 }, (_, index) => index) }
    await town.settled(first.setMetadata(metadata))
    await town.run(1000)
    expect(second.member(first.self.name).metadata).toEqual(metadata)
  })
})
