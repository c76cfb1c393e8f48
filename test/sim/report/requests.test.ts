/** Failed requests and the outcomes of calls, in a failure's message and in its report. */
import { describe, expect, it } from 'vitest'
import { type Host, Simulation } from '../../../sim/index.ts'
import { runScenario } from '../../../sim/play/play.ts'
import { reportHtml } from '../../../sim/report/html.ts'
import { failureOf } from './planted.ts'

function service({ cluster }: Host) {
  cluster.on('message', ({ data, reply }) => data !== 'ignored' && reply({ echo: data }))
  return cluster
}

describe('The events of a failure', () => {
  it.each([false, true])('show each ask() that failed, with its cause (thread: %s)', async (thread) => {
    await using sim = new Simulation({ seed: 1, warm: true, service, options: () => ({ thread }) })
    await sim.run(137)
    const cluster = sim.cluster('m0')
    await sim.settle(
      Promise.allSettled([
        cluster.ask('m1', 'answered'),
        cluster.ask('m1', 'ignored', { timeoutMs: 333 }),
        cluster.ask('m9', { cart: 7 }),
        cluster.ask('m2', 'late', { signal: AbortSignal.abort(new Error('the client is gone')) }),
        cluster.ask('m2', () => {}),
      ]),
    )
    sim.always('never', () => false)
    const message = await failureOf(sim)
    expect(message).toContain('470.000 ms  m0: ask m1 with "ignored" fails: "m1" has not replied within 333 ms')
    expect(message).toContain('m0: ask m9 with {"cart":7} fails: "m9" cannot receive the request')
    expect(message).toContain('m0: ask m2 with "late" fails: the client is gone')
    expect(message).toContain('m0: ask m2 with "[object Function]" fails: ')
    expect(message).toContain('m1: message of m0 (ask) with "answered"')
    expect(message).not.toContain('ask m1 with "answered"')
    expect(reportHtml(sim.history)).toMatch(/Failed requests.*has not replied within 333 ms/s)
  })

  it('show what each call was given and what came of it, in short form', async () => {
    const payloads = ['a', 'x'.repeat(500), 'ignored']
    const { report, sim } = await runScenario(
      {
        seed: 1,
        members: 2,
        warm: true,
        network: { latencyMs: 2 },
        steps: [
          ...payloads.map((what, index) => ({ atMs: 137 + index, do: 'call' as const, host: 'm0', with: what })),
          { atMs: 1500, do: 'crash', host: 'm1' },
          { atMs: 1501, do: 'call', host: 'm1', with: null },
          { atMs: 1999, do: 'call', host: 'm0', with: 'open' },
        ],
      },
      {
        service,
        call: (cluster, what) => (what === 'open' ? new Promise(() => {}) : cluster.ask('m1', what)),
        invariants: { 'it is early': ({ now }) => now < 2100 },
      },
    )
    const { message = '' } = report.outcome as { message?: string }
    expect(message).toMatch(/call m0 with "a": after \d ms, answers \{"echo":"a"\}/)
    expect(message).toMatch(/call m0 with "x{59}…: after \d ms, answers \{"echo":"x{51}…/)
    expect(message).toContain('call m0 with "ignored": after 1.0 s, fails: "m1" has not replied')
    expect(message).toContain('call m1 with null: fails: there is no service of m1')
    expect(message).toMatch(/call m0 with "open"(?!:)/)
    const html = reportHtml(sim.history)
    expect(html).toMatch(/m0: call with &#34;a&#34;: after \d ms, answers/)
    expect(html).not.toContain('before the call had settled')
  })
})
