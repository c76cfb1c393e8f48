/** A process that is told to stop while a call of the test is open on it. */
import { createServer } from 'node:http'
import { expect, it, vi } from 'vitest'
import { checkProperty, play } from '../../../sim/index.ts'
import { exercisedBy } from '../../../sim/play/exercised.ts'
import { runScenario } from '../../../sim/play/play.ts'
import { answersNode } from '../node/hosts.ts'

answersNode()

const stop = (host, atMs = 1217) => ({ atMs, do: 'leave', host, graceMs: 3000 })
const callAt = (atMs) => ({ atMs, do: 'call', host: 'm2', with: '/' })
const scenarioOf = (steps) => ({ seed: 1, members: 3, warm: true, steps })
const onSigterm =
  (handler) =>
  ({ cluster }) =>
    void process.on('SIGTERM', () => handler(cluster))
const leaves = onSigterm((cluster) => cluster.leave())
const ignores = onSigterm(() => {})
const hang = () => new Promise(() => {})
const takes = (ms) => () => new Promise((resolve) => setTimeout(resolve, ms))

async function headlineOf(scenario, options) {
  const { outcome } = await play(scenario, { rollout: {}, ...options })
  return `${outcome.checker}: ${outcome.message?.split('\n')[0]}`
}

it('A call that waits for a partitioned host is named, and the handler is not blamed', async () => {
  const headline = await headlineOf(
    scenarioOf([callAt(1000), { atMs: 1050, do: 'partition', groups: [['m0']] }, stop('m2')]),
    {
      service: ({ cluster }) => {
        const server = createServer((_, response) => setTimeout(() => response.end('ok'), 100)).listen(8080)
        process.on('SIGTERM', () => server.close(() => cluster.leave()))
      },
      call: (_, path) => fetch(`http://m0:8080${path}`).then((reply) => reply.text()),
    },
  )
  expect(headline).toMatch(
    /^rollout-grace: m2 was killed .* the test's call with "\/", made at 1000 ms, was still open/,
  )
  expect(headline).not.toContain('handler')
})

it('So is a sim.call()', async () => {
  const onSimulation = (sim) => sim.at(1000, () => void sim.call('m2', hang).catch(() => {}))
  const headline = await headlineOf(scenarioOf([stop('m2')]), { service: leaves, onSimulation })
  expect(headline).toContain("the test's call, made at 1000 ms, was still open. An open call keeps its process alive")
})

it('Short calls that overlap are named beside the handler, since either may keep the process alive', async () => {
  const scenario = scenarioOf([callAt(1000), stop('m2'), callAt(1900), callAt(2800), callAt(3700)])
  const headline = await headlineOf(scenario, { service: ignores, call: takes(1000) })
  expect(headline).toMatch(/calls overlapped, which alone keeps a process alive.* Its SIGTERM handler should/)
})

it('A handler that hangs is blamed, although a late call is open', async () => {
  const headline = await headlineOf(scenarioOf([stop('m2'), callAt(4200)]), { service: ignores, call: takes(50) })
  expect(headline).toContain('made at 4200 ms, was still open. Its SIGTERM handler should')
})

it('A call that has settled is not named', async () => {
  const headline = await headlineOf(scenarioOf([callAt(1000), stop('m2')]), { service: ignores, call: takes(500) })
  expect(headline).toContain('grace period of 3.0 s. Its SIGTERM handler should')
})

it('A call is named if a watchdog ends the wait for it', async () => {
  const service = onSigterm((cluster) => {
    setTimeout(() => process.exit(1), 2000).unref()
    return cluster.leave()
  })
  const headline = await headlineOf(scenarioOf([callAt(1000), stop('m2')]), { service, call: hang })
  expect(headline).toMatch(/^rollout-exit: m2 exited with code 1 .* the test's call/)
})

it('The warning about a call hides none about a handler', async () => {
  const service = (host) => (host.name === 'm1' ? ignores : leaves)(host)
  const run = await runScenario(scenarioOf([callAt(1000), stop('m2'), stop('m1', 1300)]), { service, call: hang })
  expect(exercisedBy(run)).toMatchObject({
    wasKilled: true,
    rolloutWarnings: {
      call: expect.stringMatching(/^With seed 1, m2 was killed .* An open call/),
      grace: expect.stringMatching(/SIGTERM handler .* m1 was killed/),
    },
  })
})

it('A search does not add a warning about the handler', async () => {
  using warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  const onSimulation = (sim) =>
    sim.at(1, () => sim.running.forEach((host) => void sim.call(host, hang).catch(() => {})))
  await checkProperty({ members: 3, faults: ['deploy'], runs: 1, service: leaves, onSimulation })
  expect(JSON.stringify(warn.mock.calls)).toContain('An open call')
  expect(JSON.stringify(warn.mock.calls)).not.toContain('SIGTERM handler')
})
