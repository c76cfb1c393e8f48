/** The manual's shutdown under the other runtimes, whose servers are not Node's. */
import { mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { assertFreshBuild } from '../fresh-build.ts'
import { ROOT } from '../repository.ts'
import { LIMIT_MS, output, Project } from './packed.ts'
import { current } from './pinned-tools.ts'

const SERVICE = `
  import { createServer } from 'node:http'
  import { setTimeout as sleep } from 'node:timers/promises'
  import { Cluster } from 'rollcall'
  const server = createServer(async (request, response) => {
    process.kill(process.pid, 'SIGTERM')
    while (server.listening) await sleep(20)
    await sleep(500)
    response.end(() => console.log('replied while', cluster.state))
  })
  const cluster = new Cluster({ host: '127.0.0.1', port: 0, leaveOn: ['SIGTERM'], onShutdown: () => server.close() })
  await cluster.start()
  server.listen(0, '127.0.0.1', () => fetch('http://127.0.0.1:' + server.address().port))`

const project = new Project()
afterAll(() => project[Symbol.dispose](), LIMIT_MS)
beforeAll(() => {
  assertFreshBuild()
  mkdirSync(join(project.folder, 'node_modules'))
  symlinkSync(ROOT, join(project.folder, 'node_modules/rollcall'), 'junction')
  project.write('service.mjs', SERVICE)
})

it.each([
  ['Bun', [current('bun')]],
  ['Deno', [current('deno'), 'run', '--allow-all']],
])('%s finishes an open request', { timeout: LIMIT_MS }, async (_, command) => {
  expect(await output(project.folder, 'npx', '--yes', ...command, 'service.mjs')).toBe('replied while leaving\n')
})
