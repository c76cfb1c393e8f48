/** Each program prints the same in real Node and on two hosts at once. */
import { spawnSync } from 'node:child_process'
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { answersNode } from '../hosts.ts'
import { entryFiles } from '../process/programs.ts'

answersNode()
const save = entryFiles()

function compare(prelude: string, programs: Readonly<Record<string, string>>): void {
  it.each(Object.entries(programs))('%s', async (_, source) => {
    const entry = save(`const { log } = console
      const attempt = (use) => { try { log(use()) } catch (error) { log(error.name, error.code, error.message) } }
      ${prelude}\n${source}`)
    const real = spawnSync(process.execPath, ['--no-warnings', entry], { encoding: 'utf8' })
    expect(real.stderr).toBe('')
    const expected = { stdout: real.stdout, exitCode: real.status }
    await using sim = new Simulation({ seed: 1, members: 2, program: () => ({ entry }) })
    await sim.run(1000)
    sim.restart('m1')
    await sim.run(5000)
    expect(sim.hosts.map((name) => sim.process(name))).toMatchObject([expected, expected])
  })
}

describe('Unreferenced work', () => {
  const starts = {
    timeout: 'setTimeout(work, 1e6).unref()',
    interval: 'setInterval(work, 1e6).unref()',
    immediate: 'setImmediate(work).unref()',
    'promised timeout': 'timers.setTimeout(1e6, 0, { ref: false }).then(work)',
    'promised interval': 'timers.setInterval(1e6, 0, { ref: false }).next().then(work)',
    'promised immediate': 'timers.setImmediate(0, { ref: false }).then(work)',
    'cleared timeout': 'clearTimeout(setTimeout(work, 1))',
    'closed server': `net.createServer().listen(0, '127.0.0.1', function () { this.close(work) })`,
    'closed socket': `dgram.createSocket('udp4').bind(0, '127.0.0.1', function () { this.close(work) })`,
    'abort timeout': 'AbortSignal.timeout(1e6)',
  }
  compare(
    `import timers from 'node:timers/promises'; import fs from 'node:fs'; import net from 'node:net'; import dgram from 'node:dgram'
    let n = 0; const work = () => log('work'); process.on('beforeExit', () => log('beforeExit'))
    const sweep = () => { log(n); if (++n < 5) setImmediate(sweep).unref() }`,
    {
      ...Object.fromEntries(
        Object.entries(starts).map(([name, start]) => [
          `${name} in beforeExit`,
          `process.on('beforeExit', () => { if (++n < 5) ${start} })`,
        ]),
      ),
      'from an immediate': 'setImmediate(sweep)',
      'from a timer': 'await timers.setImmediate(); setTimeout(sweep, 1)',
      'from a promised timer': 'await timers.setImmediate(); await timers.setTimeout(1); sweep()',
      'from a real file': `fs.stat('.', sweep)`,
      'from a closed server': `const server = net.createServer().listen(0, '127.0.0.1'); setTimeout(() => server.close(sweep), 5)`,
      'from the disk': `fs.stat('/data/none', sweep)`,
      'beside a referenced immediate': 'setImmediate(() => { setImmediate(work); sweep() })',
      'referenced again': 'setImmediate(() => setImmediate(work).unref().ref())',
      'revived by beforeExit': `setImmediate(sweep); process.once('beforeExit', () => setImmediate(work))`,
      'at a top-level await': 'await timers.setImmediate(); await timers.setImmediate(0, { ref: false }); work()',
      'from the entry file': 'sweep()',
      'clearImmediate of a timeout': 'clearImmediate(setTimeout(work, 1)); setTimeout(() => process.exit(), 1)',
    },
  )
})

describe('Web locks', () => {
  compare(
    `import { setImmediate as turn } from 'node:timers/promises'; import { locks } from 'node:worker_threads'
    const failed = (error) => log(error.name, error.message)`,
    {
      'held at the exit': `navigator.locks.request('a', () => new Promise(() => log('held'))); log('later'); await locks.request('a', log)`,
      'results and errors': `log(await locks.request(1, (lock) => [lock.name, lock.mode, String(lock)]))
        await locks.request('a', async () => { throw new Error('rejected') }).catch(failed); log(await locks.query())
        await locks.request('a', () => { throw new Error('thrown') }).catch(failed)`,
      'callbacks that return no promise': `for (const n of [1, 2]) locks.request('a', { ifAvailable: true }, (lock) => log(n, lock?.name))`,
      'invalid requests': `const { signal } = new AbortController()
        for (const options of [1, { mode: 'x' }, { mode: 'shared', steal: true }, { steal: true, ifAvailable: true }, { signal, steal: true },
          { signal: null }, { signal: AbortSignal.abort() }]) await locks.request('a', options, log).catch(failed)
        await locks.request('-', log).catch(failed); await locks.request('a').catch(failed)`,
      'a mix of all options': `let state = 1; const draw = (n) => (state = (state * 48271) % 2147483647) % n
        const actions = [], events = []
        for (let id = 0; id < 600; id++) {
          const abort = new AbortController(), mode = ['shared', 'exclusive'][draw(2)]
          const options = [{ mode }, { mode }, { mode, ifAvailable: true }, { steal: true }, { mode, signal: abort.signal }][draw(5)]
          if (draw(5) < 3) actions.splice(draw(actions.length + 1), 1)[0]?.()
          else {
            if (options.signal) actions.push(() => abort.abort())
            locks.request('ab'[draw(2)], options, (lock) => new Promise((done) => { events.push(id + ' ' + lock?.mode); actions.push(done) }))
              .then(() => events.push(id + ' done'), ({ name }) => events.push(id + name))
          }
          await turn()
          const { held, pending } = await locks.query()
          log(id, events.splice(0).sort(), held.length, pending.length)
        }`,
    },
  )
})

describe('sessionStorage', () => {
  compare('const s = sessionStorage; log(s.length, s instanceof Storage, s === globalThis.sessionStorage)', {
    'methods and properties': `s.z = 1; s.z = 2; s.setItem('a', null); s.b = {}; s.c = 1; delete s.b; s.removeItem('c')
      log({ ...s }, s.key(0), s.key(9), s.b, s.getItem('b'), 'z' in s); s.clear(); log(s.length); s.setItem('key', 1); log(s.key(0))`,
    errors: `attempt(() => s.setItem('a')); attempt(() => s.setItem('a', 'x'.repeat(6e6))); log(s.length)`,
  })
})

describe('SQLite', () => {
  compare(
    `import { DatabaseSync } from 'node:sqlite'; const db = new DatabaseSync(':memory:')
    const select = (sql) => attempt(() => db.prepare('SELECT ' + sql).all())`,
    {
      'values and types': `for (const sql of ["unixepoch('2020-01-01') / 7", "julianday('2020-01-01 12:00')", "datetime(1e9, 'unixepoch')",
        "date(2460000)", "date(NULL)", "date('x')", "strftime()", "strftime('now', '2020-01-01')", "timediff('2020-03-01', '2020-01-01')",
        "date('now', 'unixepoch')", "length(time('subsec'))", "time('now', 'utc') = time()", "length(randomblob(0))", "random() = random()",
        "typeof(random())", "typeof(unixepoch('subsec'))", "random(1)"]) select(sql + ', typeof(' + sql + ')')`,
      'indexes, checks and generated columns': `db.exec(\`CREATE TABLE t (at CHECK (date(at) NOTNULL), s INTEGER AS (unixepoch(at)) STORED);
        CREATE INDEX i ON t (date(at)) WHERE julianday(at) > 0; INSERT INTO t VALUES ('2020-01-01 10:00'); VACUUM\`)
        select("* FROM t WHERE date(at) = '2020-01-01'"); attempt(() => db.exec('CREATE INDEX j ON t (random())'))`,
      'an untrusted schema': `db.exec('PRAGMA trusted_schema = OFF; CREATE TABLE t (at DEFAULT CURRENT_DATE, d AS (date(at))); INSERT INTO t DEFAULT VALUES')
        select('at = d FROM t')`,
      "the user's own functions": `db.function('date', { varargs: true }, () => 1); db.function('random', () => 2); select('date(), random()')
        db.function('time', { varargs: true }, () => 3); select('time()')`,
      'a quoted pragma after a comment': `db.exec(\`-- don't trust it
        PRAGMA "trusted_schema"=0; CREATE TABLE t (at DEFAULT (date('now'))); INSERT INTO t DEFAULT VALUES\`); select('count(*) FROM t')`,
      "the user's own aggregate": `db.aggregate?.('random', { varargs: true, start: 0, step: (sum, n) => sum + n }); select('random(3)')`,
      'a closed database': `db.close(); select(1); db.open(); select(1)`,
    },
  )
})

describe('Uncaught errors', () => {
  compare('', {
    'added capture callbacks': `for (const n of [1, 2, 3]) process.addUncaughtExceptionCaptureCallback(() => (log(n), n === 2))
      setImmediate(() => { throw new Error() })`,
  })
})
