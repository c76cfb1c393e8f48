/** The manual's job that publishes, in three real processes. */
import { spawn } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Cluster } from '../../../src/index.ts'
import { ROOT } from '../../repository.ts'

const PATIENCE = { timeout: 60_000, interval: 20 }
/** A batch and the sleep after it. */
const ROUND_MS = 500

it('survives 20 graceful stops and 5 pauses past its term, and publishes every batch', async () => {
  await using subscriber = new Cluster({ name: 'subscriber', host: '127.0.0.1', port: 0 }).on('warning', () => {})
  const published = new Set()
  subscriber.topic('billed').subscribe((id) => published.add(id))
  await subscriber.start()

  const batches = []
  const processes = new Map()
  onTestFinished(() => processes.forEach(({ child }) => child.kill('SIGKILL')))
  const start = (name) => {
    const words = ['examples/guide/publishing-job.mjs', name, '0', subscriber.self.address]
    const child = spawn(process.execPath, words, { cwd: ROOT })
    const own = { name, child, stderr: '', ended: once(child, 'close') }
    child.stderr.on('data', (text) => (own.stderr += text))
    createInterface(child.stdout).on(
      'line',
      (line) => line.startsWith('began') && batches.push({ own, id: line.slice(6) }),
    )
    processes.set(name, own)
  }
  const nextBatch = (from = batches.length) => vi.waitUntil(() => batches[from], PATIENCE)
  const stop = async ({ child, ended, name }) => {
    child.kill('SIGTERM')
    expect(await ended, processes.get(name).stderr).toEqual([null, 'SIGTERM'])
  }

  for (const name of ['a', 'b', 'c']) start(name)
  const beforePauses = new Set()
  for (let round = 1; round <= 25; round++) {
    const { own, id } = await nextBatch()
    await sleep(randomInt(ROUND_MS))
    if (round % 5 !== 0) {
      await stop(own)
      start(own.name)
      continue
    }
    own.child.kill('SIGSTOP')
    await vi.waitUntil(() => batches.at(-1).own !== own, PATIENCE)
    own.child.kill('SIGCONT')
    await sleep(2 * ROUND_MS)
    expect([own.child.exitCode, own.child.signalCode], own.stderr).toEqual([null, null])
    // The subscriber may have removed the paused member, and then gets a gap in place of its last batch.
    beforePauses.add(batches.findLast((batch) => batch.own === own && batch.id.split('/')[0] === id.split('/')[0])?.id)
  }
  await Promise.all([...processes.values()].map(stop))

  expect(batches.length).toBeGreaterThanOrEqual(25)
  const missing = () => batches.map(({ id }) => id).filter((id) => !published.has(id) && !beforePauses.has(id))
  await vi.waitFor(() => expect(missing()).toEqual([]), { timeout: 5000 })
})
