import net from 'node:net'
import { describe, expect, it } from 'vitest'
import { play, Simulation } from '../../../sim/index.ts'
import { answersNode, hosts } from './hosts.ts'
import { temporaryProject } from './projects.ts'

answersNode()
const project = temporaryProject()
const ignore = () => {}
const messageOf = (promise) =>
  promise.then(
    () => expect.unreachable(),
    ({ message }) => message,
  )

describe('A call that hangs', () => {
  const service = ({ name }) => ({ query: () => (name === 'm1' ? new Promise(ignore) : 'rows') })

  it('is named with its host, among concurrent calls in a final condition', async () => {
    const serves = (sim) => Promise.all(sim.running.map((host) => sim.call(host, (db) => db.query())))
    const { outcome } = await play({ seed: 1, members: 3, steps: [] }, { service, finally: { serves } })
    expect(outcome.message).toMatch(
      /^.*not reached within 60000 ms\. The call on m1 has not settled: .*db\.query\(\)\n/,
    )
  })

  it('is named if nothing is scheduled', async () => {
    const entry = project.save('idle.cjs', "require('node:net').createServer().listen(80)")
    await using sim = new Simulation({ seed: 1, members: ['api-7d9f'], program: () => ({ entry }) })
    await sim.run(13)
    expect(await messageOf(sim.call('api-7d9f', () => new Promise(ignore)))).toMatch(/^.*The call on api-7d9f /)
  })
})

describe('The failure of a program', () => {
  let programs = 0
  async function headlineOf(source: string, steps = [], options = {}) {
    const entry = project.save(`failing-${programs++}.cjs`, source)
    const { outcome } = await play({ seed: 1, members: 1, steps }, { program: () => ({ entry }), ...options })
    return outcome.message.split('\nSeed ')[0]
  }
  const withFields = (value) =>
    `Object.assign(new Error('no table'), Object.fromEntries([...'abcdefghijklmnop'].map((key) => [key, ${value}])))`

  it.each([
    ['with unset fields', `console.error(${withFields(undefined)})`],
    ['with many fields', `console.error('cannot start', ${withFields(1)})`],
    ['with a long stack', "(function deep(n) { n ? deep(n - 1) : console.error(new Error('no table')) })(30)"],
    ['as a cause', "console.error(new Error('cannot start', { cause: new Error('no table') }))"],
    ['as an indented detail', "console.error('Invalid settings:\\n  no user\\n  no key\\n  at least: no table')"],
    [
      'before a long shutdown',
      "console.error(new Error('no table')); for (let n = 0; n < 40; n++) console.error('closing', n)",
    ],
    [
      'as JSON on stdout, beside a warning',
      `console.warn('deprecated'); console.log('{"level":60,"msg":"no table"}'); for (let n = 0; n < 9; n++) console.log(n)`,
    ],
  ])('shows the error before its exit: %s', async (_, source) => {
    const headline = await headlineOf(`${source}; process.exit(1)`)
    expect(headline).toMatch(/^the program of m0 exited with code 1[^]*no table/)
    expect(headline).not.toMatch(/: undefined|node:internal|sim[\\/]node/)
    expect(headline.split('\n').length).toBeLessThan(18)
  })

  it('shows a setting that it lists as undefined', async () => {
    const source = "console.warn(new Error('no file')); console.error('Missing:\\n    DATABASE_URL: undefined')"
    expect(await headlineOf(`${source}; process.exit(1)`)).toContain('DATABASE_URL: undefined')
  })

  it('shows where that error was made', async () => {
    expect(await headlineOf("console.error(new Error('no table')); process.exit(1)")).toMatch(
      /no table\n +at .*failing-\d+\.cjs:1/,
    )
  })

  it('shows the error of a shutdown that fails a rollout', async () => {
    const source =
      "setInterval(() => {}, 1000); process.on('SIGTERM', () => { console.error('no table'); process.exit(1) })"
    const steps = [{ atMs: 1234, do: 'leave', host: 'm0', graceMs: 5000 }]
    expect(await headlineOf(source, steps, { rollout: {} })).toMatch(/when it was told to stop.*\nno table/)
  })

  it.each([
    [true, "Promise.reject(new Error('boom'))"],
    [false, "throw new Error('boom')"],
    [false, "process.on('unhandledRejection', () => { throw new Error('boom') }); Promise.reject(1)"],
  ])('says whether it is an unhandled rejection: %s for %s', async (isRejection, source) => {
    const headline = await headlineOf(`setInterval(() => { ${source} }, 17)`)
    expect(headline).toMatch(/^uncaught in m0: boom/)
    expect(headline.includes('unhandled rejection')).toBe(isRejection)
  })
})

describe('A failure lists', () => {
  const serve = () => net.createServer((socket) => socket.on('error', ignore).resume()).listen(5432)
  const connect = () => net.connect(5432, 'db').on('error', ignore).resume()

  async function listedAfter(fault, open: () => unknown = connect, withinMs = 3000) {
    await using sim = hosts({ db: serve, api: () => void setTimeout(open, 10) })
    await sim.run(1234)
    fault(sim)
    const message = await messageOf(sim.runUntil(() => false, { withinMs }))
    const [, list = ''] = /other end is gone.*\n((?: .*\n)+)/.exec(message) ?? []
    return list
      .split('\n')
      .slice(0, -1)
      .map((line) => line.trim())
  }

  it('connections to a lost machine, with their keep-alive', async () => {
    const open = () => {
      const [busy, probing] = [connect(), connect(), connect(), connect()]
      probing.setKeepAlive(true, 30_000)
      setTimeout(() => busy.write('query'), 2000)
    }
    expect(await listedAfter((sim) => sim.vanish('db'), open)).toEqual([
      '1234.000 ms  api: to db:5432, retransmitting data, which suspends any keep-alive',
      '1234.000 ms  api: to db:5432, idle, keep-alive after 30.0 s',
      '1234.000 ms  api: to db:5432, idle, no keep-alive (2 connections)',
    ])
  })

  it("a server's connection from a lost client", async () => {
    expect(await listedAfter((sim) => sim.vanish('api'))).toEqual([
      '1234.000 ms  db: from api (client of port 5432), idle, no keep-alive',
    ])
  })

  it('only a few of many', async () => {
    const open = () => Array.from({ length: 50 }, (_, index) => connect().setKeepAlive(true, 9000 + 1000 * index))
    expect((await listedAfter((sim) => sim.vanish('db'), open)).slice(4)).toEqual(['and 46 more'])
  })

  it.each([
    ['a partition', (sim) => sim.partition(['db']), 3000],
    ['a disconnect', (sim) => sim.disconnect('db', 9000), 3000],
    ['a crash, which closes them', (sim) => sim.crash('db'), 3000],
    ['a reset that is in flight', (sim) => sim.reset('db'), 0],
  ])('no connection after %s', async (_, fault, withinMs) => {
    expect(await listedAfter(fault, connect, withinMs)).toEqual([])
  })
})
