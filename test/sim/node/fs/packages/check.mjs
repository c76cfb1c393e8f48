/** Each use runs twice as a program. It must print "done", repeat, and give exactly the expected warnings. */
// It loads Node's glob, which then keeps the real functions.
import 'node:test'
import 'rollcall/sim/node'
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { Simulation } from 'rollcall/sim'

const sqlite = (driver, path) => `console.log(new (require('${driver}'))('${path}').prepare("SELECT 'done'").get())`

const USES = {
  'pino with a transport': [`require('pino')({ transport: { target: 'pino-pretty' } }).info('done')`, /pino transport/],
  'pino at an early exit': [`require('pino')({ transport: { target: 'pino/file' } }).fatal('done'); process.exit()`],
  'pino with a file': [
    `const pino = require('pino')
    pino(pino.destination({ dest: 'out/log', mkdir: true, sync: false })).info('done')
    setTimeout(() => print('out/log'), 100)`,
  ],
  winston: [
    `const Rotating = require('winston-daily-rotate-file')
    require('winston').createLogger({ transports: [new Rotating({ filename: 'out/%DATE%.log', createSymlink: true })] }).info('done')
    setTimeout(() => print('out/current.log'), 100)`,
  ],
  'fs-extra and write-file-atomic': [
    `const extra = require('fs-extra')
    await extra.copy('node_modules/pino/lib', 'out/a')
    await extra.move('out/a', 'out/b')
    process.chdir('out/b')
    await require('write-file-atomic')('tools.js', 'done')
    print('tools.js')
    await extra.emptyDir('.')`,
  ],
  chokidar: [
    `const watcher = require('chokidar').watch('node_modules/pino/lib')
    watcher.on('ready', () => watcher.close().then(() => console.log('done')))`,
    /fs\.watch/,
  ],
  'libsql in memory': [sqlite('libsql', ':memory:')],
  libsql: [sqlite('libsql', 'a.db'), /a\.db with the native addon @libsql/],
  'better-sqlite3 in memory': [sqlite('better-sqlite3', ':memory:')],
  'better-sqlite3': [sqlite('better-sqlite3', 'b.db'), /b\.db with the native addon better-sqlite3/],
  'classic-level': [
    `const db = new (require('classic-level').ClassicLevel)(process.env.FOLDER)
    await db.put('key', 'done')
    console.log(await db.get('key'))
    await db.close()`,
    /native addon classic-level/,
  ],
  lmdb: [
    `const db = require('lmdb').open(process.env.FOLDER)
    db.putSync('key', 'done')
    console.log(db.get('key'))
    await db.close()`,
    /native addon @lmdb/,
  ],
}

const warnings = []
process.on('warning', ({ code, message }) => code === 'SIMULATION_OUTSIDE' && warnings.push(message))

async function run(entry) {
  const sim = new Simulation({
    seed: 1,
    members: 2,
    program: () => ({ entry, env: { FOLDER: fs.mkdtempSync('db-') } }),
  })
  await sim.run(1000)
  assert.match(sim.process('m1').stdout, /done/)
  assert.equal(sim.process('m1').exitCode, 0)
  return sim.traceHash
}

for (const [name, [code, warning]] of Object.entries(USES)) {
  const entry = `${name}.cjs`
  const print = `const print = (path) => console.log(require('node:fs').readFileSync(path, 'utf8'))`
  fs.writeFileSync(entry, `${print}\nvoid (async () => { ${code} })()`)
  warnings.length = 0
  try {
    assert.equal(await run(entry), await run(entry))
    assert.deepEqual(
      warnings.map((message) => warning?.test(message) || message),
      warning ? [true] : [],
    )
    assert.equal(fs.existsSync('out'), false)
    console.log(`${name}: passed`)
  } catch (error) {
    console.error(`${name}: FAILED`, error)
    process.exitCode = 1
  }
}

// It would miss the host's own files.
if (fs.globSync) {
  fs.writeFileSync('glob.cjs', `require('fs').mkdirSync('out'); require('fs').globSync('out')`)
  await assert.rejects(run('glob.cjs'), /fs\.globSync.*import rollcall\/sim\/node before node:test/)
}
