/** D4 in real processes: how each ends, and what another member is told of it. Nobody is ever suspected: it is known at once. */
import type { ChildProcess } from 'node:child_process'
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { Cluster } from '../../src/index.ts'
import { HAS_SIGNALS } from '../platform.ts'

vi.setConfig({ testTimeout: 60_000, hookTimeout: 60_000 })

const ENDING = fileURLToPath(new URL('../../dist/test/net/ending-process.js', import.meta.url))

describe('D4 A process', () => {
  const watcher = new Cluster({ name: 'watcher', host: '127.0.0.1', port: 0 })
  const children: ChildProcess[] = []
  /** Key: name. */
  const stories = new Map<string, string[]>()
  const note = (name: string, what: string): void => void stories.set(name, [...(stories.get(name) ?? []), what])
  watcher.on('join', ({ name }) => note(name, 'join')).on('suspect', ({ name }) => note(name, 'suspect')).on('leave', ({ name }, reason) => note(name, reason))

  /** Its member and any others of that process have joined. */
  async function started(way: string, ...others: readonly string[]): Promise<ChildProcess> {
    const child = fork(ENDING, [way, watcher.self.address], { stdio: ['ignore', 'ignore', 'ignore', 'ipc'] })
    children.push(child)
    for (const name of [way, ...others]) await watcher.waitFor(name)
    return child
  }

  const gone = (name: string): Promise<unknown> => watcher.waitFor((members) => members.every((member) => member.name !== name))

  beforeAll(() => watcher.start())

  afterAll(async () => {
    for (const child of children) child.kill('SIGKILL')
    await watcher.leave()
  })

  it.each([
    ['exit', 'failed', 3],
    ['throw', 'failed', 1],
    ['reject', 'failed', 1],
    ['nothing-left', 'failed', 0],
    ['in-a-handler', 'failed', 4],
    ['leave-not-awaited', 'left', 0],
    ['two-members', 'failed', 0],
    ['thread', 'failed', 0],
    ['cluster-worker', 'failed', 0],
  ])('that ends by %s has %s at once, and its exit code stays %i', async (way, reason, code) => {
    const child = await started(way, ...(way === 'two-members' ? ['second'] : []))
    const ended = once(child, 'exit')
    child.send('end')
    await gone(way)
    expect(stories.get(way)).toEqual(['join', reason])
    expect(await ended).toEqual([code, null])
    if (way !== 'two-members') return
    await gone('second')
    expect(stories.get('second')).toEqual(['join', reason])
    stories.delete('second')
  })

  it('tells it also where an exit listener of somebody else throws', async () => {
    const child = await started('exit-listener-throws')
    child.send('end')
    await gone('exit-listener-throws')
    expect(stories.get('exit-listener-throws')).toEqual(['join', 'failed'])
  })

  it('that only seemed to exit is a member again', async () => {
    const child = await started('false-alarm')
    child.send('end')
    await gone('false-alarm')
    await watcher.waitFor('false-alarm')
    expect(stories.get('false-alarm')).toEqual(['join', 'failed', 'join'])
  })

  it.runIf(HAS_SIGNALS).each(['SIGTERM', 'SIGINT'] as const)('that is to leave on %s does so, all its members, and then ends by that signal', async (signal) => {
    const child = await started(signal, ...(signal === 'SIGTERM' ? ['second'] : []))
    const ended = once(child, 'exit')
    child.kill(signal)
    child.kill(signal)
    await gone(signal)
    expect(await ended).toEqual([null, signal])
    expect(stories.get(signal)).toEqual(['join', 'left'])
    if (signal === 'SIGTERM') expect(stories.get('second')).toEqual(['join', 'left'])
  })

  it.runIf(HAS_SIGNALS)('that is to leave on a signal and still waits for its seeds ends by that signal, without an error', async () => {
    const child = fork(ENDING, ['early', watcher.self.address], { stdio: ['ignore', 'ignore', 'pipe', 'ipc'] })
    children.push(child)
    let errors = ''
    child.stderr?.on('data', (part: Buffer) => (errors += part.toString()))
    expect([await once(child, 'exit'), errors]).toEqual([[null, 'SIGTERM'], ''])
  })

  it.runIf(HAS_SIGNALS)('that listens to the signal itself leaves too, and ends when it likes', async () => {
    const child = await started('own-listener')
    const ended = once(child, 'exit')
    child.send('end')
    await gone('own-listener')
    expect(await ended).toEqual([5, null])
    expect(stories.get('own-listener')).toEqual(['join', 'left'])
  })
})
