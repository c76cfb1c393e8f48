/** Real drivers, in a test process that is newer than the developer's database. */
import { execFileSync, spawnSync } from 'node:child_process'
import { readdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ROOT } from '../../repository.ts'
import { project, saveIn } from '../node/projects.ts'

const folder = project({ 'package.json': '{}' }, afterAll)

beforeAll(() => {
  const flags = ['--silent', '--ignore-scripts', '--no-audit', '--prefer-offline']
  execFileSync('npm', ['install', ...flags, 'libsql@0.5.29', 'classic-level@3.0.0'], { cwd: folder })
  symlinkSync(ROOT, join(folder, 'node_modules/rollcall'), 'junction')
}, 600_000)

function run(source: string): string {
  const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', source], {
    cwd: folder,
    encoding: 'utf8',
  })
  return stdout.trim() || stderr
}

const SQLITE = `import Database from 'libsql'; const open = (path = 'dev.db') => new Database(path);`
const LEVEL = `import { ClassicLevel } from 'classic-level'; const open = (path = 'dev') => new ClassicLevel(path);`
const NODE = `import 'rollcall/sim/node';`

/** Prints how a run with these options ends. `setup` stands for what a service's module does as it loads. */
function played(imports: string, setup: string, options: string): string {
  return run(`import { play } from 'rollcall/sim'; ${imports}; ${setup}
    const { outcome } = await play({ seed: 1, members: 1, steps: [] }, ${options})
    console.log(outcome.ok ? 'passed' : outcome.message)`)
}

describe("The developer's SQLite file", () => {
  beforeAll(() => void run(`${SQLITE} open().exec('CREATE TABLE orders (id); INSERT INTO orders VALUES (1)')`))
  const prepared = `const clear = open().prepare('DELETE FROM orders')`

  it.each([
    ['a program', NODE, '', `{ program: () => ({ entry: 'app.mjs' }) }`],
    ['a service', NODE + SQLITE, prepared, '{ service: () => clear.run() }'],
    ['a service without rollcall/sim/node', SQLITE, prepared, '{ service: () => clear.run() }'],
    ['a condition', SQLITE, prepared, '{ finally: { clean: () => clear.run() } }'],
    ['ATTACH', SQLITE, '', `{ service: () => open(':memory:').exec("ATTACH 'dev.db' AS d; DELETE FROM d.orders") }`],
  ])('is kept from %s', (_, imports, setup, options) => {
    saveIn(folder, 'app.mjs', `${SQLITE} open().exec('DELETE FROM orders')`)
    expect(played(imports, setup, options)).toContain('through the native addon')
    expect(run(`${SQLITE} console.log(open().prepare('SELECT * FROM orders').all().length)`)).toBe('1')
  })

  it('can be copied for the hosts, which may also use memory and new temporary files', () => {
    const setup = `import { copyFileSync } from 'node:fs'; copyFileSync('dev.db', 'copy.db'); const copy = open('copy.db')`
    const use = `[copy, open(':memory:'), open('new.db')].forEach((db) => db.exec('CREATE TABLE t (id)'))`
    expect(played(NODE + SQLITE, setup, `{ service: () => ${use} }`)).toBe('passed')
  })
})

it.each([
  ['opens', '', `{ program: () => ({ entry: 'level.mjs' }) }`],
  ['shares', 'const db = open(); await db.open()', '{ service: () => db.clear() }'],
])("The developer's LevelDB is kept from a host that %s it", (_, setup, options) => {
  saveIn(folder, 'level.mjs', `${LEVEL} await open().clear()`)
  run(`${LEVEL} await open().put('order', '1')`)
  expect(played(NODE + LEVEL, setup, options)).toContain('through the native addon')
  expect(run(`${LEVEL} console.log(await open().get('order'))`)).toBe('1')
})

it('A host leaves no new database in a folder of the project', () => {
  const kept = project()
  const setup = `process.env.TMPDIR = process.env.TEMP = process.cwd()`
  const options = `{ service: () => open(${JSON.stringify(join(kept, 'new.db'))}) }`
  expect(played(SQLITE, setup, options)).toContain('new temporary folder')
  expect(readdirSync(kept)).not.toContain('new.db')
})
