import net from 'node:net'
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { Application } from '../../../sim/report/application.ts'
import { reportHtml, reportSvg } from '../../../sim/report/html.ts'
import { answersNode } from '../node/hosts.ts'
import { busyPartition, failureOf, pausedHolder, staleWrite } from './planted.ts'

answersNode()

function inOrder(...parts: readonly string[]): RegExp {
  return new RegExp(parts.join('.*'), 's')
}

describe('A failure and its report', () => {
  it.each([false, true])('show a write that arrives after that of the next holder (thread: %s)', async (thread) => {
    const { sim, first, second, written, message } = await staleWrite({ thread })
    await using _ = sim
    const [older, newer] = written
    expect(message).toMatch(
      inOrder(
        `${first}: gains lease "billing" with token ${older}`,
        `partition ${first}`,
        `${first}: TCP data to db:5432 stalls: INSERT ${older}`,
        `${first}: loses lease "billing" with token ${older} \\(expired\\)`,
        `${second}: gains lease "billing" with token ${newer}`,
        'heal everything',
        `${first}: TCP data to db:5432 delivered after a stall of [\\d.]+ s: INSERT ${older}`,
      ),
    )
    expect(reportSvg(sim.history)).toMatch(
      inOrder('Lease &#34;billing', `token ${newer}`, 'class="mark stall"', 'db:5432 delivered'),
    )
    expect(reportHtml(sim.history)).toMatch(/id="verdict">Failed: .*writes are in order/)
  })

  it('show that a paused holder noticed its loss late', async () => {
    const { sim, first, second, message } = await pausedHolder()
    await using _ = sim
    expect(message).toMatch(
      inOrder(
        `${second}: gains lease "billing" with token \\d+; ${first} has not yet noticed`,
        `${first}: loses lease "billing" with token \\d+ \\(expired, [\\d.]+ s after the next term began\\)`,
      ),
    )
    expect(reportSvg(sim.history)).toContain('class="stale"')
  })

  it('show a key with two owners and an ignored gap in a busy run', async () => {
    const { sim, message } = await busyPartition()
    await using _ = sim
    expect(message).toMatch(
      inOrder(
        'partition m2',
        'm2: sets presence key "user:7", which m0 has too',
        'gap in topic "prices" from m\\d; no "gap" handler',
        'says served request 320',
      ),
    )
    expect(message.split('\n').length).toBeLessThanOrEqual(41)
    expect(reportSvg(sim.history)).toMatch(inOrder('class="mark gap"', 'class="mark shared-key"'))
  })

  it('end terms and free keys with the process of a plain member', async () => {
    await using sim = new Simulation({ seed: 1, members: 2, warm: true })
    await sim.run(1)
    const lease = sim.cluster('m0').lease('job', { voters: ['m0'], leaseMs: 500 })
    sim.cluster('m0').presence.set('key', 1)
    await sim.runUntil(() => lease.token !== undefined, { withinMs: 5000 })
    sim.crash('m0')
    sim.cluster('m1').presence.set('key', 1)
    const { terms, marks } = sim.history.application
    expect(terms).toMatchObject([{ lease: 'job', host: 0, end: { atMs: sim.now, reason: 'crashed' } }])
    expect(marks.map(({ kind }) => kind)).toEqual(['presence', 'presence'])
  })

  it('show a relay for as long as it is used, also without checkers', async () => {
    await using sim = new Simulation({ seed: 1, warm: true, checks: false, service: ({ cluster }) => cluster })
    await sim.run(1000)
    sim.cut(['m0'], ['m1'])
    sim.cluster('m0').presence.set('key', 1)
    await sim.run(4000)
    sim.heal()
    await sim.run(6000)
    const relay = sim.history.application.marks.find(({ kind, host }) => kind === 'relay' && host === 0)
    expect(relay?.words).toBe('relays to m1 through m2')
    expect(relay?.toMs).toBeGreaterThan(5000)
  })
})

describe('A TCP connection', () => {
  async function connected() {
    const sim = new Simulation({
      seed: 1,
      members: ['db', 'api'],
      service: ({ name }) => {
        if (name === 'db') net.createServer((socket) => socket.on('error', () => {}).resume()).listen(5432)
      },
    })
    const connect = () => sim.call('api', () => net.connect(5432, 'db').on('error', () => {}))
    await sim.run(100)
    const socket = await connect()
    await sim.run(100)
    const write = () => sim.call('api', () => void socket.write('PING'))
    const marks = () => sim.history.application.marks.filter(({ kind }) => kind !== 'call').map(({ words }) => words)
    return { sim, connect, write, marks, [Symbol.asyncDispose]: () => sim[Symbol.asyncDispose]() }
  }

  it('stalls while it cannot be established, or while the receiver is paused', async () => {
    await using run = await connected()
    run.sim.pause('db', 2000)
    await run.write()
    await run.sim.run(2500)
    run.sim.partition(['db'])
    await run.connect()
    await run.sim.run(2000)
    expect(run.marks()).toEqual([
      'TCP data from api (client of port 5432) read after a stall of 2.0 s: PING',
      'TCP connect to db:5432 stalls',
    ])
    run.sim.heal()
    await run.sim.run(2000)
    expect(run.marks()[1]).toBe('TCP connect to db:5432 established after a stall of 3.0 s')
  })

  it('does not stall if only the acknowledgements are lost', async () => {
    await using run = await connected()
    run.sim.cut(['db'], ['api'])
    await run.write()
    await run.sim.run(3000)
    expect(run.marks()).toEqual([])
  })

  it('is named when it is reset or refused', async () => {
    await using run = await connected()
    run.sim.crash('db')
    await run.write()
    await run.sim.run(100)
    await run.connect()
    await run.sim.run(100)
    run.sim.always('never', () => false)
    expect(await failureOf(run.sim)).toMatch(
      inOrder('api: TCP connection to db:5432 reset', 'api: TCP connection to db:5432 refused'),
    )
  })
})

it('A flood of marks is merged and bounded, and displaces no other kind', () => {
  const application = new Application()
  application.mark('gap', 0, 0, 'gap')
  for (let ms = 0; ms < 150_000; ms += 10) application.mark('presence', 0, ms, `key ${ms}`, '')
  expect(application.marks).toHaveLength(1001)
  expect(application.marks.at(-1)).toMatchObject({ words: 'key 149990', count: 10 })
  expect(application.dropped).toBe(500)
})
