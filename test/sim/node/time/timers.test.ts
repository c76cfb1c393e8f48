import { AsyncLocalStorage } from 'node:async_hooks'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { type Host, Simulation } from '../../../../sim/index.ts'
import { answersNode } from '../hosts.ts'

answersNode()

/** One host whose service does this at once, run for so long. */
async function alone(then: (host: Host) => unknown, forMs = 1_000): Promise<Simulation<unknown>> {
  const sim = new Simulation<unknown>({ seed: 1, members: ['a'], service: (host) => void then(host) })
  await sim.run(forMs)
  return sim
}

describe('The timers of a simulated host', () => {
  it('call back at their virtual times, once or again and again, until they are cleared', async () => {
    const called: string[] = []
    await alone(() => {
      setTimeout(() => called.push(`timeout at ${performance.now()}`), 250)
      const never = setTimeout(() => called.push('never'), 100)
      clearTimeout(never)
      clearTimeout(never)
      const interval = setInterval(() => {
        called.push(`interval at ${performance.now()}`)
        if (performance.now() >= 300) clearInterval(interval)
      }, 100)
    })
    expect(called).toEqual(['interval at 100', 'interval at 200', 'timeout at 250', 'interval at 300'])
  })

  it('take 1 ms for what Node makes 1 ms of: less than that, more than 24 days, and no number', async () => {
    const called: (readonly [ms: number, atMs: number])[] = []
    const delays = [-5, 0, 3_000_000_000, Infinity, NaN]
    await alone(() => {
      for (const ms of delays) setTimeout(() => called.push([ms, performance.now()]), ms)
    })
    expect(called).toEqual(delays.map((ms) => [ms, 1]))
  })

  it('let what awaits them go on before the next event, and end early with the reason of a signal', async () => {
    const told: string[] = []
    await alone(async () => {
      await sleep(100)
      await sleep(50)
      told.push(`woke at ${performance.now()}`)
      const controller = new AbortController()
      setTimeout(() => controller.abort('enough'), 10)
      for (let times = 0; times < 2; times++) {
        await sleep(100, undefined, { signal: controller.signal }).catch(({ name, cause }: Error) => told.push(`${name}: ${String(cause)} at ${performance.now()}`))
      }
    })
    expect(told).toEqual(['woke at 150', 'AbortError: enough at 160', 'AbortError: enough at 160'])
  })

  it('stand still with their process, and come late when it goes on; an interval does not make up for missed calls', async () => {
    const called: string[] = []
    const sim = await alone(() => {
      setTimeout(() => called.push(`timeout at ${performance.now()}`), 300)
      setInterval(() => called.push(`interval at ${performance.now()}`), 400)
    }, 200)
    sim.pause('a', 2_000)
    await sim.run(2_500)
    expect(called).toEqual(['timeout at 2200', 'interval at 2200', 'interval at 2600'])
  })

  it('end with their process: nothing of a dead one runs on, and its sleepers wait for good', async () => {
    const called: string[] = []
    const sim = await alone(async ({ signal }) => {
      setInterval(() => called.push('interval'), 400)
      signal.addEventListener('abort', () => {
        called.push(`aborted: ${(signal.reason as Error).message}`)
        setTimeout(() => called.push('set by a dead process'), 1)
      })
      for (;;) await sleep(10, undefined, { signal }).catch(() => called.push('woken by the end'))
    }, 200)
    sim.crash('a')
    await sim.run(1_000)
    expect(called).toEqual(['aborted: a has ended', 'woken by the end'])
  })

  it('have what an AsyncLocalStorage held where they were set, whoever lets time pass or puts them off', async () => {
    const request = new AsyncLocalStorage<string>()
    const seen: string[] = []
    const note = (what: string) => (): void => void seen.push(`${what} ${request.getStore()}`)
    await request.run('of the test', () => alone(() => {
      request.run('1', () => setImmediate(note('immediate')))
      const timeout = request.run('2', () => setTimeout(note('timeout'), 10))
      request.run('3', () => timeout.refresh())
      request.run('4', () => {
        const interval = setInterval(note('interval'), 20)
        setTimeout(() => clearInterval(interval), 50)
      })
      request.run('5', () => setTimeout(() => void sleep(20).then(note('sleep')), 40))
    }))
    expect(seen).toEqual(['immediate 1', 'timeout 2', 'interval 4', 'interval 4', 'sleep 5'])
  })
})

it.each(['clearImmediate', 'clearTimeout', 'clearInterval'])('%s ignores what is no timer', async (name) => {
  const called: string[] = []
  await alone(() => {
    setImmediate(() => called.push('immediate'))
    setTimeout(() => called.push('timeout'), 10)
    for (const value of [{}, [], () => {}, 7, 'text', true, null, undefined]) globalThis[name](value)
  })
  expect(called).toEqual(['immediate', 'timeout'])
})
