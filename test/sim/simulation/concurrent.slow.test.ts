/** Calls that let time pass and overlap. */
import { describe, expect, it } from 'vitest'
import { checkProperty, Simulation } from '../../../sim/index.ts'
import { answersNode } from '../node/hosts.ts'

answersNode()

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms, ms))
const never = () => new Promise(() => {})

function service({ cluster, name }) {
  cluster.on('message', ({ reply }) => reply(name))
  return { ask: (to) => cluster.ask(to, 'who', { local: true }) }
}

async function start() {
  const sim = new Simulation({ seed: 1, members: 3, network: { latencyMs: [1, 9] }, service })
  await sim.run(1000)
  const wait = (ms, options?) => sim.call('m0', () => sleep(ms), options)
  /** The result or the error's code, and when the caller saw it. */
  const timed = async (call) => [await call.catch(({ code }) => code), Math.round(sim.now - 1000)]
  return { sim, wait, timed }
}

describe('Concurrent calls', () => {
  it('each end at their own time, with their own result and time limit', async () => {
    const { sim, wait, timed } = await start()
    const calls = [
      wait(300),
      wait(500, { withinMs: 200 }),
      sim.call('m1', () => sleep(100).then(() => Promise.reject({ code: 'OWN' }))),
      sim.settle(never(), { withinMs: 400 }),
      sim.settle(Promise.resolve('at once')),
    ]
    expect(await Promise.all(calls.map(timed))).toEqual([
      [300, 300],
      ['SIMULATION_NOT_REACHED', 200],
      ['OWN', 100],
      ['SIMULATION_NOT_REACHED', 400],
      ['at once', 0],
    ])
  })

  it('cannot be joined after a real timer, since the run would not repeat', async () => {
    const { sim, wait } = await start()
    await Promise.race([wait(10), sim.settle(never(), { withinMs: 1e9 })])
    await sleep(1)
    await expect(wait(10)).rejects.toMatchObject({
      code: 'SIMULATION_STATE',
      message: expect.stringContaining('real timer while sim.settle()'),
    })
    await sim[Symbol.asyncDispose]()
  })

  it('start at the time at which the call before them has ended', async () => {
    const { sim, wait, timed } = await start()
    const chain = async () => [await timed(wait(10)), await timed(sim.call('m1', () => 0)), await timed(wait(20))]
    const [steps] = await Promise.all([chain(), wait(500)])
    expect(steps.map(([, ms]) => ms)).toEqual([10, 10, 30])
  })

  it.each([
    ['a race', ({ wait }) => Promise.race([wait(100), wait(5000)])],
    ['a rejection', ({ wait }) => Promise.all([wait(500, { withinMs: 100 }), wait(5000)]).catch(() => {})],
  ])('that are left over from %s share the next runs', async (_title, begin) => {
    const started = await start()
    const { sim, timed } = started
    await begin(started)
    expect(await timed(sim.run(50))).toEqual([undefined, 150])
    await sim.runUntil(() => sim.converged())
    expect(Math.round(sim.now)).toBe(1150)
    await sim[Symbol.asyncDispose]()
  })

  it('share a run with faults that the test injects meanwhile', async () => {
    const { sim, wait, timed } = await start()
    const crashed = sim.run(100).then(() => sim.crash('m0'))
    const [outcome] = await Promise.all([timed(wait(500)), crashed])
    expect(outcome).toEqual(['SIMULATION_STATE', 100])
  })

  it('can be nested in a call, a settle or a handler', async () => {
    const { sim, wait, timed } = await start()
    expect(await timed(sim.call('m1', () => wait(10)))).toEqual([10, 10])
    expect(await timed(sim.settle(Promise.all([wait(10), wait(20)])))).toEqual([[10, 20], 30])
    let settled
    sim.at(1040, async () => (settled = await timed(sim.settle(wait(10)))))
    await sim.run(100)
    expect(settled).toEqual([10, 50])
  })

  it('give the same run each time', async () => {
    async function hash() {
      const { sim } = await start()
      const client = async (name) => {
        for (const to of sim.running) expect(await sim.call(name, ({ ask }) => ask(to))).toBe(to)
      }
      await Promise.all(sim.running.map(client))
      return sim.traceHash
    }
    expect(await Promise.all([hash(), hash()])).toEqual(Array(2).fill(await hash()))
  })

  it('all reject with the failure of the run', async () => {
    const { sim, wait, timed } = await start()
    sim.at(1050, () => sim.always('broken', () => false))
    expect(await Promise.all([wait(100), wait(200)].map(timed))).toEqual(Array(2).fill(['SIMULATION_ALWAYS', 50]))
  })

  it('work in the final condition of a property', async () => {
    let checked = 0
    const everybodyReplies = async (sim) => {
      const replies = await Promise.all(sim.running.map((name) => sim.call(name, ({ ask }) => ask(sim.running[0]))))
      expect(replies).toEqual(sim.running.map(() => sim.running[0]))
      checked++
    }
    await checkProperty({ seed: 1, members: 3, faults: ['partition'], runs: 2, service, finally: { everybodyReplies } })
    expect(checked).toBeGreaterThanOrEqual(2)
  })
})

describe('An overlap that is a mistake', () => {
  it('names both calls, and leaves the first running', async () => {
    const { sim, wait } = await start()
    const open = Promise.all([wait(10), sim.run(100)])
    await expect(sim.runUntil(() => true)).rejects.toMatchObject({
      code: 'SIMULATION_STATE',
      message: expect.stringContaining('await sim.run() before sim.runUntil()'),
    })
    await open
    expect(sim.now).toBe(1100)
  })

  it('names the invariant that makes a call', async () => {
    const { sim, wait } = await start()
    let refused
    sim.always('reads', () => void (refused ??= wait(1).catch((error) => error)))
    await sim.run(10)
    expect(await refused).toMatchObject({
      code: 'SIMULATION_STATE',
      message: expect.stringContaining('sim.call() was called in always "reads"'),
    })
  })
})
