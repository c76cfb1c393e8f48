/** APIs whose results belong to the host. */
import fs from 'node:fs'
import module from 'node:module'
import { createHistogram } from 'node:perf_hooks'
import { DatabaseSync } from 'node:sqlite'
import util from 'node:util'
import { describe, expect, it } from 'vitest'
import { answersNode, hosts } from '../hosts.ts'

answersNode()

async function onHost<Result>(use: () => Result, seed: number = 1): Promise<Result> {
  await using sim = hosts({ a: () => {} }, { seed })
  await sim.run(61_250)
  return await sim.call('a', use)
}

describe('SQLite', () => {
  const open = () => new DatabaseSync(':memory:')
  const timestamp = (): string => new Date().toISOString().slice(0, 19).replace('T', ' ')

  it.each([
    ['CURRENT_TIMESTAMP', 'datetime(?)'],
    ['CURRENT_DATE', 'date(?)'],
    ['CURRENT_TIME', 'time(?)'],
    ['date()', 'date(?)'],
    ["time('subsec')", "time(?, 'subsec')"],
    ["datetime('NOW', '+1 day')", "datetime(?, '+1 day')"],
    ["julianday(CAST('now' AS BLOB))", 'julianday(?)'],
    ['unixepoch()', 'unixepoch(?)'],
    ["strftime('%j %f')", "strftime('%j %f', ?)"],
    ["timediff('2020-01-01', 'now')", "timediff('2020-01-01', ?)"],
  ])("gives %s the host's time in a query, a default and a trigger", async (sql, explicit) => {
    const { now, values } = await onHost(() => {
      const db = open()
      db.exec(`CREATE TABLE t (a DEFAULT (${sql}), b);
        CREATE TRIGGER stamp AFTER INSERT ON t BEGIN UPDATE t SET b = ${sql}; END; INSERT INTO t DEFAULT VALUES`)
      return { now: new Date().toISOString(), values: Object.values(db.prepare(`SELECT *, ${sql} FROM t`).get()) }
    })
    expect(values).toEqual(Array(3).fill(open().prepare(`SELECT ${explicit} AS value`).get(now).value))
  })

  it.each(['random()', 'randomblob(8)'])('draws %s from the seed', async (sql) => {
    const draw = (): unknown => open().prepare(`SELECT hex(${sql})`).get()
    expect(await onHost(draw)).toEqual(await onHost(draw))
    expect(await onHost(draw)).not.toEqual(await onHost(draw, 2))
  })

  it('covers a statement that a module has prepared, and a database that is opened again', async () => {
    const db = open()
    const sql = 'SELECT CURRENT_TIMESTAMP AS at'
    const statement = db.prepare(sql)
    const [now, ...read] = await onHost(() => {
      const { at } = statement.get()
      db.close()
      db.open()
      return [timestamp(), at, db.prepare(sql).get().at]
    })
    expect(read).toEqual([now, now])
  })
})

it('A crash frees the web locks of a process and drops its waiting requests', async () => {
  const granted: number[] = []
  const hold = (id: number): unknown => navigator.locks.request('job', () => new Promise(() => granted.push(id)))
  await using sim = hosts({ a: () => void [1, 2].map(hold) })
  await sim.run(100)
  sim.crash('a')
  sim.restart('a')
  await sim.run(5000)
  expect(granted).toEqual([1, 1])
})

it('The compile cache stays off', async () => {
  const before = module.getCompileCacheDir()
  const results = await onHost(() => [module.enableCompileCache().status, module.flushCompileCache()])
  expect(results).toEqual([module.constants.compileCacheStatus.DISABLED, undefined])
  expect(module.getCompileCacheDir()).toBe(before)
})

it('A host has one core', async () => {
  expect(await onHost(() => navigator.hardwareConcurrency)).toBe(1)
})

it.runIf('debounce' in util)('util.debounce is refused by name, but only when it sets its timer', async () => {
  expect(await onHost(() => typeof util.debounce(() => {}, 5))).toBe('function')
  const sim = hosts({ a: () => void util.debounce(() => {}, 5)() })
  await expect(sim.run(100)).rejects.toThrow('a used a real timer in util.debounce, which cannot be simulated; use')
})

it.runIf('qrde' in createHistogram())("A histogram's density estimate takes no virtual time", async () => {
  const [count, tookMs] = await onHost(async () => {
    const [histogram, startMs] = [createHistogram(), Date.now()]
    for (let value = 1; value <= 2000; value++) histogram.record(value)
    return [(await histogram.snapshot().qrde()).count, Date.now() - startMs]
  })
  expect([count, tookMs]).toEqual([2000n, 0])
})

it("readFile fills the caller's buffer if this version of Node does", async () => {
  const read = (path: string): unknown => {
    const buffer = Buffer.alloc(100_000)
    return [fs.readFileSync(path, { buffer }).toString(), buffer[0]]
  }
  const simulated = await onHost(() => {
    fs.copyFileSync('package.json', '/data/copy')
    return read('/data/copy')
  })
  expect(simulated).toEqual(read('package.json'))
})

it('A host starts with the items that the test has put in sessionStorage', async () => {
  sessionStorage.setItem('token', 'x')
  expect(await onHost(() => sessionStorage.getItem('token')).finally(() => sessionStorage.clear())).toBe('x')
})
