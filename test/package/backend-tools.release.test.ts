/** `postgres()` and `redis()` under test runners and package managers, installed by the commands in their own errors. */
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { LIMIT_MS, output, pack, Project } from './packed.ts'
import { CURRENT, current, pathWith } from './pinned-tools.ts'

vi.setConfig({ testTimeout: 2 * LIMIT_MS, hookTimeout: 3 * LIMIT_MS })

/** js-redis-server names an older ioredis as its peer. */
const CLIENTS = { ioredis: '6.2.0', pg: '8.23.1' }

const FILES = {
  'commands.mjs': `import { postgres, redis } from 'rollcall/sim/backends'
    for (const backend of [postgres, redis]) await backend().catch(({ message }) => console.log(message.replace(/.*/, '')))`,
  'client.mjs': `import { Redis } from 'ioredis'
    import pg from 'pg'
    export const cache = new Redis('redis://redis').on('error', () => {})
    export const pool = new pg.Pool({ host: 'db', user: 'postgres' })`,
  'migrate.mjs': `import pg from 'pg'
    const pool = new pg.Pool({ host: 'db', user: 'postgres' })
    await pool.query('INSERT INTO plans VALUES (7)')
    await pool.end()`,
  'sim.mjs': `import 'rollcall/sim/node'
    import assert from 'node:assert/strict'
    import { Simulation } from 'rollcall/sim'
    import { postgres, redis } from 'rollcall/sim/backends'
    const programOf = (file) => ({ entry: new URL(file, import.meta.url) })
    export async function run() {
      const db = await postgres({ sql: 'CREATE TABLE plans (id int)', migrate: programOf('migrate.mjs') })
      const backends = { db, redis: await redis() }
      const sim = new Simulation({ seed: 1, members: 1, program: () => programOf('client.mjs'), backends })
      await sim.run(3000)
      await sim.call('m0', ({ cache }) => cache.eval("return redis.call('set', 'plan', 'free')", 0))
      for (const host of Object.keys(backends)) sim.restart(host)
      await sim.run(3000)
      assert.equal(await sim.call('m0', ({ cache }) => cache.get('plan')), 'free')
      assert.equal((await sim.call('m0', ({ pool }) => pool.query('TABLE plans'))).rows[0].id, 7)
      sim.always('fails', () => false)
      await assert.rejects(sim.run(1000), /m0 to redis: GET plan[^]*m0 to db: TABLE plans/)
    }`,
  'backends.test.js': "test('backends', async () => (await import('./sim.mjs')).run(), 900_000)",
}

describe.runIf(process.platform === 'linux')('The backends', () => {
  const parent = new Project()
  let [path, rollcall] = ['', '']
  const shell = (folder, script) => output(join(parent.folder, folder), 'env', path, 'NO_COLOR=1', 'sh', '-ec', script)
  const writeManifest = (folder, manifest) => parent.write(`${folder}/package.json`, JSON.stringify(manifest))

  function writeApp(folder): void {
    writeManifest(folder, { name: 'app', dependencies: { rollcall, ...CLIENTS } })
    for (const [name, text] of Object.entries(FILES)) parent.write(`${folder}/${name}`, text)
  }

  beforeAll(async () => {
    rollcall = `file:${(await pack(parent.folder)).file}`
    path = await pathWith(current('pnpm'))
  })
  afterAll(() => parent[Symbol.dispose]())

  it('run under Jest in an npm workspace, whose next install works', async () => {
    writeApp('npm/app')
    writeManifest('npm', { workspaces: ['app'] })
    parent.write('npm/.npmrc', 'ignore-scripts=true\nprefer-offline=true\naudit=false')
    await shell('npm', 'npm install')
    await shell('npm/app', await shell('npm/app', 'node commands.mjs'))
    await shell('npm', 'npm install --save-dev jest@30.5.2; npm ci --dry-run')
    const jest = 'NODE_OPTIONS=--experimental-vm-modules node_modules/.bin/jest 2>&1'
    expect(await shell('npm', jest)).toContain('1 passed')
  })

  it('run under Vitest from the root of a pnpm workspace, whose sibling has another PGlite', async () => {
    writeApp('pnpm/app')
    writeManifest('pnpm/admin', { name: 'admin', dependencies: { '@electric-sql/pglite': '0.4.6' } })
    writeManifest('pnpm', { devDependencies: { vitest: CURRENT.vitest, vite: CURRENT.vite } })
    parent.write('pnpm/pnpm-workspace.yaml', 'packages: [admin, app]\nignoreScripts: true')
    await shell('pnpm', 'pnpm install --no-frozen-lockfile')
    await shell('pnpm/app', await shell('pnpm/app', 'node commands.mjs'))
    expect(await shell('pnpm', 'pnpm install --frozen-lockfile; pnpm exec vitest run --globals')).toContain('1 passed')
  })
})
