/**
 * The memory of a member beside which short jobs come and go: `node dist/test/programs/bench/job-memory.js [JOBS]`.
 * Each job is an ordinary member that joins, makes one request and leaves. The member has a process of its own.
 */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { Cluster } from '../../../src/index.ts'
import { ordinaryOptions, podName } from '../../ordinary.ts'

const SAMPLES = 12
const MEMBER = podName(0)

function create(name: string, seeds: readonly string[]): Cluster {
  return new Cluster({ ...ordinaryOptions(name), name, host: '127.0.0.1', port: 0, seeds }).on('warning', () => {})
}

async function serve(): Promise<void> {
  const cluster = create(MEMBER, []).on('message', ({ reply }) => reply('done'))
  await cluster.start()
  process.on('disconnect', () => void cluster.close())
  process.on('message', () => {
    globalThis.gc?.()
    process.send?.(process.memoryUsage())
  })
  process.send?.(cluster.self.address)
}

async function runJobs(jobs: number): Promise<void> {
  const member = fork(fileURLToPath(import.meta.url), { execArgv: ['--expose-gc'] })
  const [seed] = (await once(member, 'message')) as [string]
  const mib = (bytes: number): string => `${(bytes / 2 ** 20).toFixed(1)} MiB`
  for (let done = 0; done <= jobs; done++) {
    if (done % Math.ceil(jobs / SAMPLES) === 0) {
      member.send('measure')
      const [{ heapUsed, rss }] = (await once(member, 'message')) as [NodeJS.MemoryUsage]
      console.log(`${done} jobs: heap ${mib(heapUsed)}, resident ${mib(rss)}`)
    }
    const job = create(podName(done + 1), [seed])
    await job.start()
    await job.ask(MEMBER, 'work', { timeoutMs: 30_000 })
    await job.leave()
  }
  member.disconnect()
}

await (process.send === undefined ? runJobs(Number(process.argv[2] ?? 12_000)) : serve())
