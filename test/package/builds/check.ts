/** Checks one framework of main.ts, in its folder. The recipe binds every interface, so this runs in a network namespace. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { Cluster } from '../../../src/index.ts'
import { ORDINARY_KEY, ordinaryOptions, podName } from '../../ordinary.ts'
import { read } from '../../repository.ts'
import { FRAMEWORKS } from './frameworks.ts'

const LIMIT_MS = 900_000
const { files, build, serve, mistake } = FRAMEWORKS[process.argv[2]]
const ENV = { HOST: '127.0.0.1', PORT: '3000', NODE_ENV: 'production', ROLLCALL_SEEDS: '127.0.0.1:7001' }

function write(path: string, source: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, source)
}

function launch(args: readonly string[], ROLLCALL_KEY?: string, more: object = {}) {
  const env = { ...process.env, ...ENV, ROLLCALL_KEY, ...more }
  const child = spawn(process.execPath, args, { env, timeout: LIMIT_MS, killSignal: 'SIGKILL' })
  process.on('exit', () => child.kill('SIGKILL'))
  const ended = Promise.all([once(child, 'close'), text(child.stdout), text(child.stderr)])
  return {
    child,
    ended: ended.then(([[code, signal], ...parts]) => ({ status: code ?? signal, output: parts.join('') })),
  }
}

async function expectFailure(args: readonly string[], remedy: RegExp, env: object = {}): Promise<void> {
  const { status, output } = await launch(args, undefined, env).ended
  assert.equal(status, 1, output)
  assert.match(output, remedy)
}

/** A server may join before it listens. */
async function page(triesLeft = 100): Promise<string> {
  try {
    return await (await fetch('http://127.0.0.1:3000/0')).text()
  } catch (error) {
    if (triesLeft === 0) throw error
    await sleep(200)
    return page(triesLeft - 1)
  }
}

for (const [path, source] of Object.entries({ ...files, 'cluster.ts': read('examples/next.ts') })) write(path, source)
await using peer = new Cluster({ ...ordinaryOptions(podName(0)), name: podName(0), host: '127.0.0.1', port: 7001 })
const events: string[] = []
peer.on('join', () => events.push('join')).on('leave', (_, reason) => events.push(reason))
await peer.start()

const built = await launch(build, ORDINARY_KEY).ended
assert.equal(built.status, 0, built.output)
await expectFailure(serve, /openssl rand -base64 32/, { ROLLCALL_SEEDS: '' })
assert.equal(peer.stats().received.packets, 0)

const server = launch(serve, ORDINARY_KEY)
await peer.waitFor(2, { timeoutMs: 120_000 })
assert.match(await page(), /2 members/)
server.child.kill('SIGTERM')
assert.notEqual((await server.ended).status, 'SIGKILL')
await peer.waitFor((members) => members.length === 1)
assert.deepEqual(events, ['join', 'left'])

if (mistake !== undefined) {
  write(mistake.path, mistake.text)
  await expectFailure(build, /await connection\(\)/)
}
