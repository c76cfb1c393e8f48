/** No run changes a real file, database or server. Each case tries it on real ones, and compares them before and after. */
import { spawnSync } from 'node:child_process'
import fs from 'node:fs'
import { createRequire } from 'node:module'
import net from 'node:net'
import { join } from 'node:path'
import sqlite from 'node:sqlite'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { ADDITIONS, CHANGES, CONNECTIONS, DAMAGE, type Effect, NEW_THINGS, realPlace, UNSEEN } from './real-effects.ts'
import { play, Simulation } from '../../../sim/index.ts'
import { simulatesNode } from '../../../sim/service/node.ts'
import { answersNode } from '../node/hosts.ts'
import { project } from '../node/projects.ts'

let place: Awaited<ReturnType<typeof realPlace>>
const folder = project({ data: 'real' }, afterAll)
fs.mkdirSync(join(folder, 'empty'))
const databaseFile = join(folder, 'dev.db')
new sqlite.DatabaseSync(databaseFile).exec('CREATE TABLE orders (id); INSERT INTO orders VALUES (1)')

beforeAll(async () => {
  place = await realPlace(folder)
  // What is in the folder now counts as older than the test process.
  const names = ['', ...fs.readdirSync(folder)]
  const old = new Set(names.map((name) => fs.statSync(join(folder, name)).ino))
  const spies = ['statSync', 'fstatSync'].map((name) => {
    const real = fs[name]
    return vi.spyOn(fs, name).mockImplementation((...given) => {
      const stats = real(...given)
      return old.has(stats?.ino) ? Object.assign(stats, { birthtimeMs: 1 }) : stats
    })
  })
  return async () => {
    for (const spy of spies) spy.mockRestore()
    await place[Symbol.asyncDispose]()
  }
})

const casesOf = (caller: keyof typeof UNSEEN, effects: Record<string, Effect>) =>
  Object.entries(effects).filter(([name]) => !UNSEEN[caller].includes(name))

/** It goes on after an error, as a client with a retry does. */
const tried = (effect: Effect) => async () => {
  try {
    await effect(place)
  } catch {}
}

async function onHost(effect: Effect): Promise<unknown> {
  await using sim = new Simulation({ seed: 1, members: 1, service: () => ({ run: tried(effect) }) })
  let running
  sim.at(13, () => void (running = sim.service('m0').run()))
  const end = await sim.run(1300).then(
    () => 'passed',
    (error) => error,
  )
  // Without rollcall/sim/node, real I/O calls the service back after its run has failed.
  if (!simulatesNode()) await running
  return end
}

async function inCondition(effect: Effect): Promise<unknown> {
  const service = () => ({ store: { run: tried(effect) } })
  const clean = (sim) => sim.service('m0').store.run()
  return (await play({ seed: 1, members: 1, steps: [] }, { service, finally: { clean } })).outcome
}

async function unchangedBy(run: () => Promise<unknown>): Promise<unknown> {
  const before = await place.state()
  const result = await run()
  place.client.uncork()
  expect(await place.state()).toEqual(before)
  return result
}

it('tries each function of node:fs that can change a file', () => {
  const reads =
    /^(?:[A-Z_]|access|close|exists|f?[ls]?stat|f(?:data)?sync|glob|open(?:AsBlob|dir)|read|realpath|(?:un)?watch|create|lchmod)/
  const names = Object.keys(fs).filter((name) => !reads.test(name) && typeof fs[name] === 'function')
  expect(names.filter((name) => !(name.replace(/Sync$/, '') in { ...CHANGES, ...ADDITIONS }))).toEqual([])
})

it('Jest may save a module in its cache when a host requires it', async () => {
  const path = 'node_modules/@jest/transform/index.js'
  const root = project({ [path]: `exports.save = (file) => require('node:fs').writeFileSync(file, '')` })
  const { save } = createRequire(join(root, 'test.js'))(`./${path}`)
  expect(await onHost(() => save(join(root, 'cached')))).toBe('passed')
})

describe.each([false, true])('With rollcall/sim/node: %s', (hasImport) => {
  if (hasImport) answersNode()

  it.each(casesOf('host', { ...DAMAGE, ...NEW_THINGS }))('a host fails its run with %s', async (_, effect) => {
    expect(await unchangedBy(() => onHost(effect))).toMatchObject({ code: 'SIMULATION_OUTSIDE' })
  })

  it.each(Object.entries(CONNECTIONS))('a host reaches no real server with %s', async (_, effect) => {
    const result = await unchangedBy(() => onHost(effect))
    expect(result.code ?? result).toBe(hasImport ? 'passed' : 'SIMULATION_OUTSIDE')
  })

  it.each(casesOf('condition', { ...DAMAGE, ...CONNECTIONS }))('a final condition fails with %s', async (_, effect) => {
    expect(await unchangedBy(() => inCondition(effect))).toMatchObject({
      ok: false,
      message: expect.stringMatching(/the condition "clean" runs outside any host, and used .*\. Use sim\.call\(\)/),
    })
  })

  it('an invariant is refused after an await too', async () => {
    await using sim = new Simulation({ seed: 1, members: 1, service: () => ({}) })
    sim.always('clean', () => void Promise.resolve().then(tried(DAMAGE['an open connection'])))
    expect(await unchangedBy(() => sim.run(1300).catch(String))).toMatch(
      /"clean" runs outside any host, and used a real/,
    )
  })

  it('a service that goes on after its run is refused', async () => {
    let resume
    let done
    const waiting = new Promise((resolve) => (resume = resolve))
    const service = () => void (done = waiting.then(() => DAMAGE['rmSync, taken earlier'](place)))
    const sim = new Simulation({ seed: 1, members: 1, service })
    await sim.run(13)
    await sim[Symbol.asyncDispose]()
    const error = await unchangedBy(() => (resume(), done.catch(String)))
    expect(error).toContain('changes a real file')
  })

  it('a client that queues its commands until it has connected is refused too', async () => {
    const queue = []
    const socket = net.connect(place.port, '127.0.0.1', () => queue.forEach((command) => socket.write(command)))
    const service = () => {
      if (socket.connecting) queue.push('FLUSHALL')
      else socket.write('FLUSHALL')
    }
    const run = async () => (await play({ seed: 1, members: 1, steps: [] }, { service })).outcome
    expect(await unchangedBy(run)).toMatchObject({ ok: false, message: expect.stringContaining('a real connection') })
    socket.destroy()
  })

  it('names the remedy', async () => {
    expect(String(await onHost(DAMAGE['an open connection']))).toContain('connect in the service factory')
    expect(String(await onHost(DAMAGE['writeFileSync']))).toContain('write below /data')
  })

  it('a host may read, print, and discard output', async () => {
    const discard = fs.openSync(process.platform === 'win32' ? '\\\\.\\nul' : '/dev/null', 'w')
    const use = () => {
      expect(fs.readFileSync(place.file, 'utf8')).toBe('real')
      process.stdout.write('')
      fs.writeSync(2, '')
      if (!hasImport) fs.writeSync(discard, 'x')
    }
    await using sim = new Simulation({ seed: 1, members: 1, service: use })
    await expect(sim.run(13)).resolves.toBeUndefined()
    fs.closeSync(discard)
  })

  it('a condition may use new files, start a checker, and replace an old report', async () => {
    const scratch = project()
    const check = async (sim) => {
      const history = join(fs.mkdtempSync(join(scratch, 'history-')), 'calls.json')
      await new Promise((resolve) => fs.writeFile(history, '[]', resolve))
      await new Promise((resolve) => fs.createWriteStream(history, { flags: 'a' }).end('\n', resolve))
      const { status } = spawnSync(process.execPath, ['--version'])
      await fs.promises.rm(history)
      await sim.report(place.file)
      return status === 0
    }
    const { outcome } = await play({ seed: 1, members: 1, steps: [] }, { service: () => ({}), finally: { check } })
    fs.writeFileSync(place.file, 'real')
    expect(outcome).toMatchObject({ ok: true })
  })

  it("the test's handlers keep their real connection during a run", async () => {
    await using sim = new Simulation({ seed: 1, members: 1, service: () => ({}) })
    sim.at(7, () => void place.client.write('progress'))
    await sim.run(13)
    await vi.waitFor(() => expect(place.received).toContain('progress'))
    place.received.length = 0
  })

  describe("A module's SQLite file", () => {
    const database = new sqlite.DatabaseSync(databaseFile)
    const [clear, count] = ['DELETE FROM orders', 'SELECT count(*) FROM orders'].map((sql) => database.prepare(sql))

    it.each([
      ['exec', () => database.exec('DELETE FROM orders')],
      ['a statement', () => clear.run()],
      ['a tag store', () => database.createTagStore().run`DELETE FROM orders WHERE id = ${1}`],
      ['ATTACH', () => new sqlite.DatabaseSync(':memory:').createTagStore().run`ATTACH ${databaseFile} AS dev`],
    ])('is kept from %s', async (_, effect) => {
      expect(await unchangedBy(() => onHost(effect))).toMatchObject({ code: 'SIMULATION_OUTSIDE' })
      expect(await unchangedBy(() => inCondition(effect))).toMatchObject({ ok: false })
    })

    it('can be read', async () => {
      expect(await onHost(() => count.get())).toBe('passed')
    })
  })
})
