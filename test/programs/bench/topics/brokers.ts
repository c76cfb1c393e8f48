/** Private Redis and NATS servers on loopback, with their clients in a temporary folder. All go when this process exits. */
import { execFileSync, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { launch } from '../../../processes/launch.ts'
import type { BrokerOptions } from './bus.ts'

export interface Broker {
  readonly title: string
  readonly options: BrokerOptions
}

const CLIENTS = { ioredis: '5.9.2', nats: '2.29.3' }

export async function startBrokers(): Promise<Record<BrokerOptions['kind'], Broker>> {
  const titles = {
    redis: `Redis ${versionOf('redis-server')}, ioredis ${CLIENTS.ioredis}`,
    nats: `NATS ${versionOf('nats-server')}, nats.js ${CLIENTS.nats}`,
  }
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-brokers-'))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1))
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ dependencies: CLIENTS }))
  execFileSync('npm', ['install', '--no-audit', '--no-fund', '--ignore-scripts'], { cwd: folder })

  // By default, both servers disconnect a subscriber that falls some tens of megabytes behind.
  const redisPort = await freePort()
  const redisConfig = `bind 127.0.0.1\nport ${redisPort}\nsave ""\nclient-output-buffer-limit pubsub 0 0 0\n`
  writeFileSync(join(folder, 'redis.conf'), redisConfig)
  await startServer('redis-server', ['./redis.conf'], folder, 'Ready to accept connections')

  const natsPort = await freePort()
  writeFileSync(join(folder, 'nats.conf'), `listen: 127.0.0.1:${natsPort}\nmax_pending: 2GB\n`)
  await startServer('nats-server', ['--config', 'nats.conf'], folder, 'Server is ready')

  return {
    redis: { title: titles.redis, options: { kind: 'redis', port: redisPort, folder } },
    nats: { title: titles.nats, options: { kind: 'nats', port: natsPort, folder } },
  }
}

function versionOf(command: string): string | undefined {
  const { error, stdout } = spawnSync(command, ['--version'], { encoding: 'utf8' })
  if (error !== undefined) throw new Error(`Put ${command} on the PATH: Debian has it`, { cause: error })
  return /v=?(\d\S+)/.exec(stdout)?.[1]
}

function startServer(command: string, args: readonly string[], cwd: string, readyText: string): Promise<void> {
  const server = launch(command, args, { cwd, stdio: ['ignore', 'pipe', 'pipe'] })
  let log = ''
  return new Promise((resolve, reject) => {
    server.once('close', () => reject(new Error(`${command} did not start:\n${log}`)))
    for (const output of [server.stdout, server.stderr]) {
      output?.on('data', (chunk) => {
        log += chunk
        if (log.includes(readyText)) resolve()
      })
    }
  })
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  await once(server.close(), 'close')
  return port
}
