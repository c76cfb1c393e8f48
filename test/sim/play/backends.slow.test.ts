import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { checkProperty, parseScenario, play, scenarioText, Simulation } from '../../../sim/index.ts'
import { reportHtml, reportSvg } from '../../../sim/report/html.ts'
import { resolveProperty } from '../../../sim/search/options.ts'
import { answersNode } from '../node/hosts.ts'
import { generateScenario } from '../plans.ts'

answersNode()

const entry = new URL('./backend.mjs', import.meta.url)
const count = async () => (await fetch('http://db:5000')).text()

function scenarios(options) {
  const property = resolveProperty({ calls: ['count'], call: count, ...options })
  return Array.from({ length: 40 }, (_, seed) => generateScenario(property, seed))
}

describe('A backend', () => {
  it('is neither counted nor missed as a member in a report', async () => {
    await using sim = new Simulation({ seed: 1, members: 2, backends: { db: { entry } } })
    await sim.run(1370)
    const html = reportHtml(sim.history)
    expect(html).toContain('<h1>2 members</h1>')
    expect(html).toContain('Seed 1: 2 members.')
    expect(reportSvg(sim.history)).not.toContain('No member on')
  })

  it('leaves a report without members free of membership, and a burst of refusals has one label', async () => {
    await using sim = new Simulation({ seed: 1, members: 2, program: () => ({ entry }), backends: { db: { entry } } })
    await sim.run(9370)
    sim.failover('db', 5000)
    for (let attempt = 0; attempt < 4; attempt++) {
      await sim.call('m0', () => count().catch(() => {}))
      await sim.run(1013)
    }
    await sim.run(9370)
    expect(reportHtml(sim.history).split(/<\/?main>/)[1]).not.toMatch(/member|listed|Accuracy|square/)
    expect(reportSvg(sim.history).match(/class="label"[^>]*>TCP connection to db:5000 refused/g)).toHaveLength(1)
  })

  it.each([1, 50])('is ready before %i members start, and is not one of them', async (members) => {
    const backends = { db: { entry, env: { STARTUP_MS: '700' } } }
    await using sim = new Simulation({ seed: 1, members, backends, service: count })
    await sim.run(600)
    expect([sim.running, sim.converged()]).toEqual([['db'], false])
    await sim.runUntil(() => sim.converged() && sim.services.has('m0'), { withinMs: 10_000 })
    expect(sim.cluster('m0').members()).toHaveLength(members)
    expect(await sim.call('m0', count)).toBe(String(members + 1))
  })

  it('delays the members by at most ten seconds', async () => {
    await using sim = new Simulation({ seed: 1, backends: { db: () => ({ entry, env: { STARTUP_MS: '60000' } }) } })
    await sim.runUntil(() => sim.running.includes('m0'), { withinMs: 60_000 })
    expect(sim.now).toBe(10_000)
  })

  it('can be named by the steps of a scenario', async () => {
    const call = (atMs) => ({ atMs, do: 'call', host: 'm0', with: null })
    const steps = [
      call(100),
      { atMs: 200, do: 'crash', host: 'db' },
      call(300),
      { atMs: 400, do: 'restart', host: 'db' },
      call(500),
    ]
    let answers
    const { outcome } = await play(
      { seed: 1, members: 2, steps },
      {
        backends: { db: { entry } },
        service() {},
        call: count,
        finally: { seen: (_sim, calls) => void (answers = calls.map(({ answer }) => answer)) },
      },
    )
    expect([outcome, answers]).toEqual([{ ok: true }, ['1', undefined, '1']])
  })

  it('fails the run if it exits with an error', async () => {
    const { outcome } = await play(
      { seed: 1, members: 2, steps: [] },
      { backends: { db: { entry, env: { EXIT: '3' } } } },
    )
    expect(outcome.message).toMatch(/^the program of db exited with code 3/)
  })

  it('takes either side of a partition, and gets no call or other fault', () => {
    const all = scenarios({ backends: { db: { entry } } })
    const steps = all.flatMap((scenario) => scenario.steps)
    const sides = steps.filter((step) => step.do === 'partition').map(({ groups }) => groups[0].includes('db'))
    expect(new Set(sides)).toEqual(new Set([true, false]))
    expect(steps.filter(({ host }) => host === 'db')).toEqual([])
    expect(parseScenario(scenarioText(all[0]))).toEqual(all[0])
  })

  it('crashes and restarts if it is asked to', () => {
    const faults = scenarios({ backends: { db: { entry, crashes: true } } }).map(({ steps }) =>
      steps.flatMap((step) => (step.host === 'db' ? step.do : [])).join(),
    )
    expect(new Set(faults)).toEqual(new Set(['', 'crash,restart']))
  })

  it.each([
    [{ m1: { entry } }, 'backends.m1 has the name of a member'],
    [{ db: 'database.js' }, 'backends.db must be'],
    [{ db: { entry: 'gone.js' } }, 'backends.db.entry must be an existing file'],
    [{ db: () => undefined }, 'backends.db must be'],
  ])('is refused as %j', (backends, message) => {
    expect(() => new Simulation({ seed: 1, backends })).toThrow(message)
  })

  it('must be given if the scenario has it', async () => {
    await expect(play({ seed: 1, members: 1, backends: ['db'], steps: [] })).rejects.toThrow('backends.db is missing')
  })
})

describe('A property whose database is missing', () => {
  const options = { runs: 1, faults: [], service() {}, calls: ['count'] }

  it('is not covered, and names the address', async () => {
    const error = await checkProperty({ ...options, call: () => fetch('http://127.0.0.1:5984') }).catch(
      (thrown) => thrown,
    )
    expect(error).toMatchObject({ code: 'PROPERTY_NOT_COVERED', coverage: { refused: ['127.0.0.1:5984'] } })
    expect(error.message).toMatch(
      /^None of \d+ calls succeeded.*ECONNREFUSED[^]*to 127.0.0.1:5984 was refused.*backends/,
    )
  })

  it('warns if the service hides the error', async () => {
    const emitWarning = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    onTestFinished(() => emitWarning.mockRestore())
    const { refused } = await checkProperty({ ...options, call: () => fetch('http://m0:6379').catch(() => 500) })
    expect(refused).toEqual(['m0:6379'])
    expect(emitWarning.mock.calls).toEqual([
      [expect.stringContaining('m0:6379 was refused'), { code: 'PROPERTY_NOT_COVERED' }],
    ])
  })

  it('names no address once the backend is there', async () => {
    expect(await checkProperty({ ...options, call: count, backends: { db: { entry } } })).toHaveProperty('refused', [])
  })
})
