/** The manual's deployment test gives the verdicts that real processes get behind HAProxy. */
import { describe, expect, it } from 'vitest'
import { IS_FULL } from '../full.ts'
import { read } from '../repository.ts'
import { ROLLOUT_TEST, runRolloutTest } from './http-rollout.ts'

const RECIPE = read('examples/guide/shutdown.mjs')

function edited(source, ...edits) {
  return edits.reduce((text, [from, to]) => {
    expect(text).toMatch(from)
    return text.replace(from, to)
  }, source)
}

function expectPass({ status, stderr }) {
  expect(status, stderr).toBe(0)
  expect(stderr).not.toContain('[PROPERTY_')
}

describe('The deployment test passes', () => {
  it('the recipe', () => {
    expectPass(runRolloutTest(RECIPE, { seed: 2, runs: 1 }))
  })

  it.runIf(IS_FULL)('the recipe without the option rollout, as in 0.9', () => {
    const test = edited(ROLLOUT_TEST, [/ *rollout:.*\n/, ''])
    expectPass(runRolloutTest(RECIPE, { test, seed: 2, runs: 1 }))
  })

  it.runIf(IS_FULL)('the recipe with slow responses, which health checks do not hold open', () => {
    const service = edited(RECIPE, ['response.end(answer)', 'setTimeout(() => response.end(answer), 4130)'])
    expectPass(runRolloutTest(service, { runs: 2 }))
  })
})

describe('The deployment test fails a service that', () => {
  const lock = `
    import { existsSync, writeFileSync } from 'node:fs'
    const isLocked = existsSync('/data/lock')
    writeFileSync('/data/lock', '')
  `

  it('waits for only two health checks', () => {
    const service = edited(RECIPE, [/DRAIN_MS = \d+/, 'DRAIN_MS = 4130'])
    expect(runRolloutTest(service).stderr).toMatch(/no request fails[^]*ECONNREFUSED/)
  })

  it.runIf(IS_FULL).for([
    ['is never ready after a restart', /Property failed.*m\d.*ready/, [/^/, lock], ['? 200', '&& !isLocked ? 200']],
    [
      'times out in its shutdown',
      /Property failed.*m\d.*code 1/,
      ['// 3. close', '\nawait sleep(3170)\nprocess.exit(1)'],
    ],
    [
      'waits for the balancer to close its idle connections',
      /Property failed.*m\d.*grace period/,
      [/.*leaveOn.*\n.*onShutdown,\n/, ''],
      [/$/, `process.once('SIGTERM', onShutdown)`],
      ['server.close()', 'server.close(() => cluster.leave())'],
    ],
  ])('%s', ([, failure, ...edits]) => {
    expect(runRolloutTest(edited(RECIPE, ...edits)).stderr).toMatch(failure)
  })
})
