import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { ROOT } from '../../../repository.ts'
import { answersNode } from '../hosts.ts'
import { entryFiles } from './programs.ts'

answersNode()
const save = entryFiles()
const example = (name: string) => join(ROOT, 'dist/examples', name)
const converge = (sim: Simulation<unknown>) => sim.runUntil(() => sim.converged(), { withinMs: 60_000 })

function running(source: string, members = 3) {
  const entry = save(`import { Cluster } from 'rollcall'; const seeds = ['m0', 'm1'];\n${source}`)
  return new Simulation<Record<string, () => unknown>>({
    seed: 1,
    members,
    program: (name) => ({ entry, env: { NAME: name } }),
  })
}

async function partitionAndRestart(sim: Simulation<unknown>) {
  await converge(sim)
  const { size } = sim.cluster('m0')
  expect(size).toBeGreaterThanOrEqual(3)
  sim.partition(['m0'])
  await sim.runUntil(() => sim.cluster('m0').size === size / 3, { withinMs: 60_000 })
  sim.heal()
  sim.restart('m2')
  await converge(sim)
  expect(sim.cluster('m2').size).toBe(size)
}

it('A program has a history, with the CPU time of a block', async () => {
  await using sim = running(`await new Cluster({ name: process.env.NAME, seeds }).start()`)
  await converge(sim)
  sim.blockService('m1', 9100)
  await sim.run(15_000)
  const [stall] = sim.cluster('m1').history()
  expect(stall).toMatchObject({ name: 'm1', cause: 'stalled', cpuMs: stall?.forMs })
  expect(sim.cluster('m0').history()).toMatchObject([{ name: 'm1', cause: 'no-reply' }])
})

describe('The examples run unchanged', () => {
  it('deploy/service drains at SIGTERM, and repeats', async () => {
    const env = { SEEDS: 'm0,m1', ROLLCALL_KEY: Buffer.alloc(32, 7).toString('base64') }
    const play = async () => {
      await using sim = new Simulation({
        seed: 1,
        program: (NAME) => ({ entry: example('deploy/service.js'), env: { ...env, NAME } }),
      })
      await partitionAndRestart(sim)
      sim.signal('m1', 'SIGTERM')
      expect(await sim.call('m0', async () => (await fetch('http://m1:8080/ready')).status)).toBe(503)
      await sim.run(9000)
      expect(sim.process('m1')).toMatchObject({ running: false, exitCode: 0 })
      expect(sim.process('m0').stdout).toContain('leave m1 left\n')
      return sim.traceHash
    }
    expect(await play()).toBe(await play())
  })

  it('member, without host and port as the README says for separate machines', async () => {
    const entry = save(
      readFileSync(example('member.js'), 'utf8').replace(/host: "127.0.0.1",\s+port: Number\(port\),/, ''),
    )
    await using sim = new Simulation({ seed: 1, program: (name) => ({ entry, argv: [name, '', 'm0', 'm1'] }) })
    await partitionAndRestart(sim)
    sim.signal('m1', 'SIGINT')
    sim.signal('m2', 'SIGTERM')
    await converge(sim)
    await sim.run(1000)
    expect(sim.hosts.map((host) => sim.process(host).signal)).toEqual([undefined, 'SIGINT', 'SIGTERM'])
    expect(sim.process('m0').stdout).toMatch(/leave m1 left\nleave m2 failed\n$/)
  })

  it('member and quick-start, on loopback', async () => {
    await using sim = new Simulation({
      seed: 1,
      members: ['member', 'quick-start'],
      program: (name) => ({ entry: example(`${name}.js`), argv: ['a', '7001'] }),
    })
    sim.partition(['member'])
    await sim.run(100)
    for (const host of sim.hosts) sim.restart(host)
    await sim.run(5000)
    sim.signal('member', 'SIGTERM')
    expect(sim.process('member')).toMatchObject({ stdout: 'a is running, and lists a\n', signal: 'SIGTERM' })
    expect(sim.process('quick-start')).toMatchObject({
      stdout: expect.stringContaining('worker-1 leave, reason: left'),
      exitCode: 0,
    })
  })
})

describe("A program's cluster is the host's member", () => {
  it.each(
    Object.entries({
      'as a subclass': `class Own extends Cluster { #n = 1; go() { return this.#n && this.start() } }; await new Own({ seeds }).go()`,
      'late, on its own port': `setTimeout(() => new Cluster({ port: '9000', seeds: () => ['m0:9000', 'm1:9000'] }).start(), 2000 * Math.random())`,
      'on a thread, after another': `const first = new Cluster({ thread: true }); await first.start(); await first.close()
      await new Cluster({ seeds, thread: true }).start()`,
      'beside further members': `await Promise.all([7390, 7391, 7392].map((port) => new Cluster({ seeds, port }).start()))`,
      'beside another cluster': `await new Cluster({ seeds }).start(); await new Cluster({ cluster: 'b', port: 1, seeds: ['m0:1'] }).start()`,
    }),
  )('%s', async (_, source) => {
    await using sim = running(source)
    await partitionAndRestart(sim)
    // The checkers also count the displaced predecessor, until it is declared failed.
    await sim.run(10_000)
    expect(sim.checks?.lives.map(({ size }) => size)).toEqual(sim.hosts.map((host) => sim.cluster(host).size))
    sim.leave('m1')
    await sim.run(2000)
    expect(sim.running).toEqual(['m0', 'm2'])
    expect(sim.stats().membership.leaves.left).toBeGreaterThanOrEqual(2)
  })

  it('and the process outlives it', async () => {
    await using sim =
      running(`const cluster = new Cluster({ seeds }); await cluster.start(); export const state = () => cluster.state
      process.on('SIGTERM', () => cluster.leave().then(() => setTimeout(() => process.exit(3), 3000)))`)
    await converge(sim)
    sim.leave('m2')
    await sim.run(2000)
    expect([sim.converged(), await sim.call('m2', ({ state }) => state())]).toEqual([true, 'closed'])
    await sim.run(3000)
    expect(sim.process('m2').exitCode).toBe(3)
  })

  it('and a name conflict ends only that process', async () => {
    await using sim = running(`await new Cluster({ seeds, name: process.env.NAME.replace('twin', 'm1') }).start()`)
    await sim.run(2000)
    sim.add('twin')
    await sim.run(5000)
    expect(sim.running).toEqual(['m0', 'm1', 'm2'])
  })
})

describe('A program', () => {
  it('without a cluster is ignored by convergence', async () => {
    const entry = save(`setInterval(() => {}, 1000); console.error('up')`)
    await using sim = new Simulation({ seed: 1, program: (name) => (name === 'm2' ? { entry } : undefined) })
    await sim.runUntil(() => sim.converged(), { withinMs: 1000 })
    expect(sim.process('m2')).toMatchObject({ running: true, stderr: 'up\n' })
    expect(sim.history.words).toMatchObject([{ host: 2, words: 'up' }])
    expect(() => sim.cluster('m2')).toThrow('has not created a Cluster')
  })

  it('leaves nothing on the real process, and keeps the tail of its output', async () => {
    const state = () => [
      process.listenerCount('exit'),
      process.listenerCount('SIGINT'),
      process.title,
      process.exitCode,
      process.env['X'],
      console.log,
    ]
    const before = state()
    await using sim = running(
      `process.on('exit', () => {}).on('SIGINT', () => {}); process.title = process.env.X = 'x'; process.exitCode = 9
      console.log('x'.repeat(3e6)); try { process.kill(${process.pid}, 0) } catch ({ code }) { console.log(code) }
      console.log = () => {}; process.abort()`,
      1,
    )
    await sim.run(1)
    const { stdout, signal } = sim.process('m0')
    expect([stdout.length, stdout.slice(-6), signal]).toEqual([1_048_576, 'ESRCH\n', 'SIGABRT'])
    expect(state()).toEqual(before)
  })

  it.each([
    ['SIMULATION_START', `throw new Error('boom')`],
    ['SIMULATION_UNCAUGHT', `Promise.reject(new Error('boom'))`],
    ['SIMULATION_OUTSIDE', `for (const port of [1, 2]) await new Cluster({ port, thread: true }).start()`],
  ])('fails the run with %s', async (code, source) => {
    await using sim = running(source, 1)
    await expect(sim.run(100)).rejects.toMatchObject({ code })
  })

  it('is validated', () => {
    const program = () => ({ entry: 'missing.js', env: { PORT: 1 }, args: [] }) as never
    for (const part of ['entry must be an existing file', 'env.PORT must be a string', 'args']) {
      expect(() => new Simulation({ seed: 1, program })).toThrow(part)
    }
  })
})

it.each(['exit', 'leave'] as const)('A service has its own process listeners, up to its %s', async (command) => {
  const heard: unknown[] = []
  const service = () => {
    for (const event of ['unhandledRejection', 'SIGHUP', 'exit']) process.on(event, (value) => heard.push(value))
    void Promise.reject('reason')
  }
  await using sim = new Simulation({ seed: 1, members: 1, service })
  await sim.run(100)
  sim.signal('m0', 'SIGHUP')
  await sim.run(100)
  sim[command]('m0')
  await sim.run(2000)
  expect(heard).toEqual(['reason', 'SIGHUP', 0])
})

describe.each([undefined, () => ({})])('Signals without a program (service: %s)', (service) => {
  it.each([false, true])('stop, continue, leave and kill (thread: %s)', async (thread) => {
    await using sim = new Simulation({ seed: 1, service, options: () => ({ thread, leaveOn: ['SIGINT'] }) })
    await converge(sim)
    sim.signal('m2', 'SIGSTOP')
    await sim.runUntil(() => sim.cluster('m0').size === 2, { withinMs: 60_000 })
    sim.signal('m2', 'SIGCONT')
    expect(sim.checks?.faults.lastMs('pause')).toBe(sim.now)
    await converge(sim)
    sim.signal('m0', 'SIGWINCH')
    sim.signal('m1', 'SIGINT')
    sim.signal('m2', 'SIGKILL')
    await converge(sim)
    expect([sim.running, sim.stats().membership.leaves.left]).toEqual([['m0'], 1])
    expect(() => sim.signal('m0', 'SIGNO')).toThrow('SIGTERM')
  })
})

it("The timer behind undici's timeouts runs in each program, also after a restart", async () => {
  await using sim = running(`let count = 0
    const timer = setTimeout(function onTick() { if (++count < 3) timer.refresh() }, 499)
    timer.unref()
    setInterval(() => {}, 1000)
    export const ticks = () => count`)
  await sim.run(1100)
  sim.restart('m1')
  await sim.run(700)
  const counts = []
  for (const host of ['m0', 'm1', 'm2']) counts.push(await sim.call(host, ({ ticks }) => ticks()))
  expect(counts).toEqual([3, 1, 3])
})
