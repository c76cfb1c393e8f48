/** Real processes that have a backlog at a signal of `leaveOn`. */
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { describe, expect, it, onTestFinished } from 'vitest'
import { ordinaryOptions, podName } from '../../ordinary.ts'
import { HAS_SIGNALS } from '../../platform.ts'
import { kill, launch } from '../../processes/launch.ts'

const BUILD = new URL('../../../dist/src/index.js', import.meta.url).href

/** A member publishes five rows for its own `handler`, and gets SIGTERM. */
async function stopWithRows(handler, options, hook = 'undefined') {
  const name = podName(0)
  const all = { ...ordinaryOptions(name), name, host: '127.0.0.1', port: 0, leaveOn: ['SIGTERM'], ...options }
  const program = `
    import { setTimeout as sleep } from 'node:timers/promises'
    import { Cluster } from '${BUILD}'
    const cluster = new Cluster({ ...${JSON.stringify(all)}, onShutdown: ${hook} })
    cluster.on('close', () => sleep(100).then(() => console.log('closed')))
    cluster.topic('rows').subscribe(${handler}, { concurrency: 1, local: true })
    await cluster.start()
    for (let row = 0; row < 5; row++) void cluster.topic('rows').publish(row)
    process.kill(process.pid, 'SIGTERM')`
  const child = launch(process.execPath, ['--input-type=module', '--eval', program], {})
  onTestFinished(() => kill(child))
  const [stdout, stderr, [code, signal]] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'close'),
  ])
  return { status: signal ?? code, lines: stdout.trim().split('\n'), stderr }
}

describe.runIf(HAS_SIGNALS).each([false, true])('A process with a backlog (thread: %s)', (thread) => {
  it.each([
    ['by default', undefined],
    ['after a hook that ignores the result', '() => void cluster.leave({ timeoutMs: 4000 })'],
    ['after a hook that awaits the result', '() => cluster.leave({ timeoutMs: 4000 })'],
  ])('runs the handlers of close and exits with 1 if it drops that %s', { timeout: 60_000 }, async (_title, hook) => {
    const stderr = expect.stringContaining('has dropped accepted messages')
    expect(await stopWithRows('() => new Promise(() => {})', { thread }, hook)).toEqual({
      status: 1,
      lines: ['closed'],
      stderr,
    })
  })

  it('finishes it if each call blocks the event loop, past the first deadline', { timeout: 60_000 }, async () => {
    const handler =
      '(row) => { Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2200); console.log(`row ${row}`) }'
    const lines = ['row 0', 'row 1', 'row 2', 'row 3', 'row 4', 'closed']
    expect(await stopWithRows(handler, { thread })).toMatchObject({ status: 'SIGTERM', lines })
  })
})
