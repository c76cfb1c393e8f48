/** `leaveOn` and `onShutdown` in real processes. The simulator's tests have the cases that take long. */
import { once } from 'node:events'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Cluster } from '../../../src/index.ts'
import { ordinaryOptions, podName } from '../../ordinary.ts'
import { HAS_SIGNALS } from '../../platform.ts'
import { kill, launch } from '../../processes/launch.ts'
import { storyOf } from './support.ts'

const BUILD = new URL('../../../dist/src/index.js', import.meta.url).href
const [CALLER, WORKER] = [podName(0), podName(1)]
const local = (name) => ({ ...ordinaryOptions(name), name, host: '127.0.0.1', port: 0 })

/** Runs `code` with an unstarted `cluster`. There, `next()` resolves at the test's next `proceed()`. */
async function startWorker(code, { onShutdown = 'undefined', ...options } = {}) {
  const caller = new Cluster(local(CALLER)).on('warning', () => {})
  onTestFinished(() => caller.close())
  await caller.start()
  const story = storyOf(caller, WORKER)
  const all = { ...local(WORKER), seeds: [caller.self.address], leaveOn: ['SIGTERM', 'SIGINT'], ...options }
  const program = `
    import { once } from 'node:events'
    import { setTimeout as sleep } from 'node:timers/promises'
    import { Cluster } from '${BUILD}'
    const next = () => once(process.stdin, 'data')
    const cluster = new Cluster({ ...${JSON.stringify(all)}, onShutdown: ${onShutdown} })
    ${code}`
  const child = launch(process.execPath, ['--input-type=module', '--eval', program], {})
  onTestFinished(() => kill(child))
  const output = { stdout: '', stderr: '' }
  for (const name of ['stdout', 'stderr']) child[name].on('data', (text) => (output[name] += text))
  const closed = once(child, 'close')
  const until = (test) => vi.waitUntil(test, { timeout: 60_000 })
  return {
    caller,
    child,
    output,
    story,
    until,
    printed: (line) => until(() => output.stdout.includes(line)),
    proceed: () => child.stdin.write('\n'),
    async end() {
      const [exitCode, signal] = await closed
      return { status: signal ?? exitCode, lines: output.stdout.trim().split('\n') }
    },
  }
}

const TRANSFER = `
  cluster.method('transfer').handle(async () => {
    console.log('debited')
    await next()
    console.log('credited')
    return 'done'
  })
  await cluster.start()`

/** Sends SIGTERM in the middle of the method, which goes on once the member is leaving. */
async function stopDuringTransfer(options) {
  const { caller, child, output, story, until, printed, proceed, end } = await startWorker(TRANSFER, options)
  await caller.waitFor(WORKER)
  const reply = caller.method('transfer').call(WORKER, 1, { timeoutMs: 60_000 })
  await printed('debited')
  child.kill('SIGTERM')
  await until(() => story.includes('leaving'))
  proceed()
  expect(await reply).toBe('done')
  const ending = await end()
  await until(() => caller.size === 1)
  expect(story).toEqual(['join', 'leaving', 'left'])
  return { ...ending, stderr: output.stderr }
}

describe.runIf(HAS_SIGNALS)('A signal of leaveOn', () => {
  it.each([false, true])('lets a running method finish and reply (thread: %s)', async (thread) => {
    expect(await stopDuringTransfer({ thread })).toMatchObject({ status: 'SIGTERM', lines: ['debited', 'credited'] })
  })

  it.each([false, true])('waits for a hook that goes on after its own leave (thread: %s)', async (thread) => {
    const onShutdown = `async () => { await cluster.leave({ timeoutMs: 60_000 }); await sleep(300); console.log('closed') }`
    const lines = ['debited', 'credited', 'closed']
    expect(await stopDuringTransfer({ thread, onShutdown })).toMatchObject({ status: 0, lines })
  })

  it('drains after a hook that throws, and exits with 1', async () => {
    const ending = await stopDuringTransfer({ onShutdown: `() => { throw new Error(['disk', 'full'].join(' is ')) }` })
    expect(ending).toMatchObject({ status: 1, stderr: expect.stringContaining('disk is full') })
  })

  it('waits for the open call of a pool, and closes its client', async () => {
    const { child, story, until, printed, proceed, end } = await startWorker(`
      const pool = cluster.pool({ endpoint: ({ name }) => name, timeoutMs: 60_000, close: () => console.log('closed') })
      await cluster.start()
      await cluster.waitFor(2)
      await pool.run(async () => { console.log('called'); await next(); await sleep(100); console.log('answered') })`)
    await printed('called')
    child.kill('SIGTERM')
    await until(() => story.includes('left'))
    proceed()
    expect(await end()).toEqual({ status: 'SIGTERM', lines: ['called', 'answered', 'closed'] })
  })

  describe('that is repeated', () => {
    async function signalTwice(signal) {
      const onShutdown = `async () => { console.log('finishing'); await next(); console.log('finished') }`
      const worker = await startWorker(`await cluster.start(); console.log('up')`, { onShutdown })
      for (const line of ['up', 'finishing']) {
        await worker.printed(line)
        worker.child.kill(signal)
      }
      return worker
    }

    it('does not cut the hook short if it is SIGTERM', async () => {
      const { caller, story, proceed, end } = await signalTwice('SIGTERM')
      await caller.waitFor(WORKER)
      await new Promise((resolve) => setTimeout(resolve, 300))
      expect(story).toEqual(['join'])
      proceed()
      expect(await end()).toEqual({ status: 0, lines: ['up', 'finishing', 'finished'] })
    })

    it('skips the hook, and still leaves, if it is SIGINT', async () => {
      const { story, until, end } = await signalTwice('SIGINT')
      expect(await end()).toEqual({ status: 'SIGINT', lines: ['up', 'finishing'] })
      await until(() => story.length === 2)
      expect(story).toEqual(['join', 'left'])
    })
  })

  it.each([
    ['runs the hook once start() has resolved', 1000, ['server closed'], 0],
    ['skips the hook if start() takes long', 600_000, [''], 'SIGTERM'],
  ])('during start() %s', async (_title, joinTimeoutMs, lines, status) => {
    const code = `
      const { createSocket } = await import('node:dgram')
      const silent = createSocket('udp4').bind(0, '127.0.0.1').once('message', () => process.kill(process.pid, 'SIGTERM'))
      await once(silent, 'listening')
      const onShutdown = () => server.close()
      const seeds = '127.0.0.1:' + silent.address().port
      const joiner = new Cluster({ host: '127.0.0.1', port: 0, seeds, leaveOn: ['SIGTERM'], onShutdown })
      await joiner.on('warning', () => {}).start({ joinTimeoutMs: ${joinTimeoutMs} })
      const server = { close: () => console.log('server closed') }`
    const { output, end } = await startWorker(code)
    expect([await end(), output.stderr]).toEqual([{ status, lines }, ''])
  })
})
