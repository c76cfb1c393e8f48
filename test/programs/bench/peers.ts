/** What benchmarks compare with: npm packages in a temporary folder, and private servers on loopback. All go when this process exits. */
import { execFileSync, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { launch } from '../../processes/launch.ts'

/** Returns the folder. */
export function installPackages(versions: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-peers-'))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1))
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ dependencies: versions }))
  execFileSync('npm', ['install', '--no-audit', '--no-fund', '--ignore-scripts', '--prefer-offline'], { cwd: folder })
  return folder
}

/** Writes `cert.pem` and `key.pem` for 127.0.0.1. */
export function createCertificate(folder: string): void {
  const request = 'req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem -days 1 -subj /CN=bench'
  execFileSync('openssl', [...request.split(' '), '-addext', 'subjectAltName=IP:127.0.0.1'], {
    cwd: folder,
    stdio: 'pipe',
  })
}

/**
 * Resolves with its port. By default, it would disconnect a subscriber that falls some tens of megabytes behind.
 * `tls` needs {@link createCertificate}.
 */
export async function startRedis(folder: string, { tls = false } = {}): Promise<number> {
  const port = await freePort()
  const ports = tls
    ? `port 0\ntls-port ${port}\ntls-cert-file cert.pem\ntls-key-file key.pem\ntls-auth-clients no`
    : `port ${port}`
  const config = `bind 127.0.0.1\n${ports}\nsave ""\nclient-output-buffer-limit pubsub 0 0 0\n`
  writeFileSync(join(folder, 'redis.conf'), config)
  await startServer('redis-server', ['./redis.conf'], folder, 'Ready to accept connections')
  return port
}

/** Like {@link startRedis}. */
export async function startNats(folder: string): Promise<number> {
  const port = await freePort()
  writeFileSync(join(folder, 'nats.conf'), `listen: 127.0.0.1:${port}\nmax_pending: 2GB\n`)
  await startServer('nats-server', ['--config', 'nats.conf'], folder, 'Server is ready')
  return port
}

export function versionOf(command: string): string | undefined {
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
