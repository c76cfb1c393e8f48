/** Empty, disposable database servers on loopback. `with_databases` of .ci/steps puts Debian's programs on the PATH. */
import { execFileSync, spawn, type SpawnOptions } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort } from '../../sim/node/differential/sockets.ts'

const NOBODY = 65_534

/** By server: prepares its folder, and returns its command line. */
const COMMANDS = {
  postgres(port: string, options: SpawnOptions): string[] {
    execFileSync(
      'initdb',
      ['--no-sync', '--auth=trust', '--username=postgres', '--no-locale', '-E', 'UTF8', '.'],
      options,
    )
    return ['postgres', '-D', '.', '-F', '-h', '127.0.0.1', '-p', port, '-k', '']
  },
  redis: (port: string): string[] => [
    'redis-server',
    '--bind',
    '127.0.0.1',
    '--port',
    port,
    '--save',
    '',
    '--appendonly',
    'yes',
  ],
}

/** Flags for commits that take 5 ms, as with a synchronous replica. Postgres ignores the delay without fsync. */
export const SLOW_COMMITS = ['--fsync=on', '--commit_delay=5000', '--commit_siblings=0']

/** `flags` go last on the server's command line. */
export async function withServer<Result>(
  name: keyof typeof COMMANDS,
  work: (address: string) => Promise<Result>,
  flags: readonly string[] = [],
): Promise<Result> {
  const cwd = mkdtempSync(join(tmpdir(), `rollcall-${name}-data-`))
  // Postgres does not run as root.
  const user = process.getuid?.() === 0 ? { uid: NOBODY, gid: NOBODY } : undefined
  try {
    if (user) chownSync(cwd, user.uid, user.gid)
    const port = String(await freePort())
    const [command, ...args] = COMMANDS[name](port, { cwd, ...user })
    const server = spawn(command, [...args, ...flags], { cwd, ...user })
    const closed = once(server, 'close')
    await new Promise<void>((resolve, reject) => {
      let log = ''
      for (const stream of [server.stdout, server.stderr]) {
        stream.on('data', (chunk) => {
          log += chunk
          if (/ready to accept connections/i.test(log)) resolve()
        })
      }
      closed.then(() => reject(new Error(`${command} ended:\n${log}`)), reject)
    })
    try {
      return await work(`127.0.0.1:${port}`)
    } finally {
      server.kill('SIGINT')
      await closed
    }
  } finally {
    rmSync(cwd, { recursive: true, force: true })
  }
}
