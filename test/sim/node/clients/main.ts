/**
 * Checks simulated TLS and HTTP/2 with real client packages. Everything runs in a new network namespace, so it needs root.
 *
 *     node dist/test/sim/node/clients/main.js scenes|search
 *
 * - `scenes`: clients observe the same on real and simulated sockets, and simulated ones send no real packet.
 * - `search`: the pool's gRPC recipe passes a whole harsh search, with the same traces in two processes.
 */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { output, pack, Project } from '../../../package/packed.ts'
import { read, ROOT } from '../../../repository.ts'
import { environmentWithCertificate } from '../tls/certificate.ts'

const GRPC = ['@grpc/grpc-js@1.14.7', '@grpc/proto-loader@0.8.1']
const HTTPS = [
  '@aws-sdk/client-s3@3.1203.0',
  'axios@1.23.0',
  'openai@7.83.0',
  'pg@8.23.1',
  'stripe@23.4.0',
  'undici@8.14.1',
  'ws@8.23.4',
]
const FLAGS = ['--prefer-offline', '--ignore-scripts', '--no-audit', '--no-fund']
const ISOLATED = ['--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh']

type Run = (program: string) => Promise<{ outcomes: object; hashes: string[]; coverage: string }>

async function scenes(run: Run): Promise<string> {
  const real = await run('real.mjs')
  const simulated = await run('simulated.mjs')
  assert.deepEqual(simulated.outcomes, real.outcomes)
  assert.deepEqual(await run('simulated.mjs'), simulated)
  await run('isolation.mjs')
  return `${Object.keys(real.outcomes).length} scenes agree and repeat, and no real packet was sent`
}

async function search(run: Run): Promise<string> {
  const [one, other] = await Promise.all([run('search.mjs'), run('search.mjs')])
  assert.deepEqual(one, other)
  return `${one.hashes.length} traces are equal in two processes\n${one.coverage}`
}

const [name] = process.argv.slice(2)
const check = { scenes, search }[name] ?? assert.fail('Choose scenes or search')

const env = environmentWithCertificate()
using project = new Project()
const { file } = await pack(project.folder)
await output(project.folder, 'npm', 'install', ...FLAGS, file, ...GRPC, ...(check === scenes ? HTTPS : []))
cpSync(join(ROOT, 'test/sim/node/clients/programs'), project.folder, { recursive: true })
for (const each of ['pool-grpc.mjs', 'prices.proto']) project.write(each, read(`examples/integrations/${each}`))

const summary = await check(async (program) => {
  const { stdout } = await promisify(execFile)('unshare', [...ISOLATED, process.execPath, program], {
    cwd: project.folder,
    env,
  })
  return JSON.parse(stdout)
})
console.log(summary)
