/** Real sockets, with the answer for `localhost` that most hosts files give. */
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Cluster } from '../../src/api/cluster.ts'
import { realSurroundings } from '../../src/net/surroundings.ts'
import { HAS_IPV6 } from '../platform.ts'

vi.setConfig({ testTimeout: 60_000 })

const COMMAND = fileURLToPath(new URL('../../dist/src/cli/main.js', import.meta.url))

const BOTH_FAMILIES = `
  import dns from 'node:dns'
  import { syncBuiltinESMExports } from 'node:module'
  dns.promises.lookup = async () => [{ address: '::1' }, { address: '127.0.0.1' }]
  syncBuiltinESMExports()`

/** Rejects unless the exit code is 0. */
function rollcall(...args) {
  const preload = `data:text/javascript,${encodeURIComponent(BOTH_FAMILIES)}`
  return promisify(execFile)(process.execPath, ['--import', preload, COMMAND, ...args])
}

async function started(name, options) {
  const resolve = async (host) => (host === 'localhost' ? ['::1', '127.0.0.1'] : [host])
  const cluster = new Cluster({ name, port: 0, ...options }, { ...realSurroundings(), resolve })
  const warnings: string[] = []
  cluster.on('warning', ({ message }) => warnings.push(message))
  onTestFinished(() => cluster.close())
  await cluster.start({ joinTimeoutMs: 30_000 })
  return { cluster, warnings, port: cluster.self.port }
}

describe('localhost with both families', () => {
  it.each([
    ['localhost', 'localhost', 'localhost'],
    ['localhost', 'localhost', '127.0.0.1'],
    ['localhost', '127.0.0.1', 'localhost'],
    ['127.0.0.1', 'localhost', 'localhost'],
  ])('a member on %s is joined from %s through the seed %s, without a warning', async (first, second, seed) => {
    const a = await started('a', { host: first })
    const b = await started('b', { host: second, seeds: `${seed}:${a.port}` })
    await a.cluster.waitFor('b')
    expect(b.cluster.members().map(({ host }) => host)).toEqual(['127.0.0.1', '127.0.0.1'])
    expect([...a.warnings, ...b.warnings]).toEqual([])
  })

  // Where 0.4 and earlier bind localhost.
  it.runIf(HAS_IPV6).each([
    ['::1', 'localhost'],
    ['localhost', '::1'],
  ])('a member on %s is joined from %s over IPv6', async (first, second) => {
    const a = await started('a', { host: first })
    const b = await started('b', { host: second, seeds: `localhost:${a.port}` })
    await Promise.all([a.cluster.waitFor('b'), b.cluster.waitFor('a')])
    expect([a.cluster.member('b')?.host, b.cluster.member('a')?.host]).toEqual(['::1', '::1'])
  })

  it.each([
    ['localhost', 'localhost'],
    ['127.0.0.1', 'localhost'],
    ...(HAS_IPV6 ? ['localhost', '[::1]'].map((seed) => ['::1', seed]) : []),
  ])('the commands find a member on %s at %s', async (host, seed) => {
    const { port } = await started('only', { host })
    const [members, check] = await Promise.all(['members', 'check'].map((name) => rollcall(name, `${seed}:${port}`)))
    expect(members).toEqual({ stdout: expect.stringContaining('only'), stderr: '' })
    expect(check.stdout).toContain('received a list of 1 member')
  })
})
