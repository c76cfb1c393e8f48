/** A private Redis on loopback, and ioredis in a temporary folder. Both go when this process exits. */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { BusOptions } from './bus.ts'

const IOREDIS_VERSION = '5.9.2'

export async function startRedis(): Promise<{ readonly title: string; readonly options: BusOptions }> {
  const { error, stdout } = spawnSync('redis-server', ['--version'], { encoding: 'utf8' })
  if (error !== undefined)
    throw new Error('Put redis-server on the PATH: Debian and conda-forge have it', { cause: error })
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-redis-'))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1))
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ dependencies: { ioredis: IOREDIS_VERSION } }))
  execFileSync('npm', ['install', '--no-audit', '--no-fund', '--ignore-scripts'], { cwd: folder })

  const port = await freePort()
  const server = spawn('redis-server', ['-'], { cwd: folder, stdio: ['pipe', 'pipe', 'inherit'] })
  process.once('exit', () => server.kill())
  // By default, Redis disconnects a subscriber that falls 32 MB behind.
  server.stdin.end(`bind 127.0.0.1\nport ${port}\nsave ""\nclient-output-buffer-limit pubsub 0 0 0\n`)
  const log: string[] = []
  for await (const line of createInterface(server.stdout)) {
    log.push(line)
    if (!line.includes('Ready to accept connections')) continue
    server.stdout.destroy()
    server.unref()
    return {
      title: `Redis ${/v=(\S+)/.exec(stdout)?.[1]}, ioredis ${IOREDIS_VERSION}`,
      options: { kind: 'redis', port, folder },
    }
  }
  throw new Error(`redis-server did not start:\n${log.join('\n')}`)
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  await once(server.close(), 'close')
  return port
}
