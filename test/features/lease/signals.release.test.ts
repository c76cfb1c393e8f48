import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { it, vi } from 'vitest'
import { ROOT } from '../../repository.ts'
import { machineMs } from '../../processes/clock.ts'

const LEASE_MS = 1000
const PATIENCE = { timeout: 30_000, interval: 100 }

it.concurrent.for([false, true])(
  'Terms do not overlap under SIGSTOP and SIGKILL (thread: %s)',
  async (thread, { expect, onTestFinished }) => {
    const cwd = mkdtempSync(join(tmpdir(), 'rollcall-lease-'))
    const children: Record<string, ChildProcess> = {}
    const addresses: Record<string, string> = {}
    onTestFinished(() => {
      for (const child of Object.values(children)) child.kill('SIGKILL')
      rmSync(cwd, { recursive: true, maxRetries: 3 })
    })
    const start = async (name: string) => {
      delete addresses[name]
      const setup = JSON.stringify({ name, seeds: Object.values(addresses), thread, leaseMs: LEASE_MS })
      children[name] = fork(join(ROOT, 'dist/test/features/lease/holder-process.js'), [setup], { cwd, execArgv: [] })
      addresses[name] = (await once(children[name], 'message'))[0]
    }
    const reads = () =>
      readFileSync(join(cwd, 'reads'), 'utf8')
        .split('\n')
        .slice(0, -1)
        .map((line) => JSON.parse(line))
    const holder = (except?: string, since = machineMs()): Promise<string> =>
      vi.waitFor(() => reads().findLast(({ name, before }) => name !== except && before > since).name, PATIENCE)

    for (const name of ['a', 'b', 'c']) await start(name)
    for (const signal of ['SIGSTOP', 'SIGKILL', 'SIGKILL'] as const) {
      const name = await holder()
      children[name].kill(signal)
      await holder(name)
      if (signal === 'SIGSTOP') children[name].kill('SIGCONT')
      else await start(name)
    }
    const keepsTermWhileBlocked = async (): Promise<boolean> => {
      const child = children[await holder()]
      child.send(1.5 * LEASE_MS)
      return (await once(child, 'message'))[0]
    }
    // Only the protocol thread can renew for a blocked service. It gets two retries, since a busy machine can stall
    // that thread, or the other voters, for most of a lease.
    let isKept = await keepsTermWhileBlocked()
    for (let retry = 0; thread && !isKept && retry < 2; retry++) isKept = await keepsTermWhileBlocked()
    expect(isKept).toBe(thread)

    const all = reads()
    expect(new Set(all.map(({ token }) => token)).size).toBeGreaterThanOrEqual(4)
    const stale = all.filter((read) =>
      all.some(({ token, pid, after }) =>
        token === read.token ? pid !== read.pid : token > read.token && after < read.before,
      ),
    )
    expect(stale).toEqual([])
  },
)
