/** Runs the built package in a process of its own, as a user's test script would. */
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { ROOT } from '../../repository.ts'

const built = (path) => JSON.stringify(pathToFileURL(join(ROOT, 'dist', path)))

const MEMBER = `
import { Cluster } from ${built('src/index.js')}
export const cluster = new Cluster({ name: process.env.NAME, profile: process.env.PROFILE, seeds: ['m0', 'm1'] })
await cluster.start()
`

const TEST = `
import ${built('sim/node/index.js')}
import { checkProperty } from ${built('sim/index.js')}
const options = (PROFILE) => ({
  members: 3, faults: ['partition'], runs: 4, shrinkRuns: 5, reportDirectory: '.',
  program: (NAME) => ({ entry: 'member.mjs', env: { NAME, PROFILE } }),
})
const lan = await checkProperty(options('lan'))
const wan = await checkProperty(options('wan'))
const invariants = { 'no removal': (sim) => [...sim.services.values()].every(({ cluster }) => cluster.departed().length === 0) }
const found = await checkProperty({ ...options('lan'), invariants }).catch((error) => error)
const again = await checkProperty({ ...options('lan'), invariants, replay: found.counterexample.scenarioFile }).catch((error) => error)
console.log(JSON.stringify({ lan, wan, code: found.code, found: found.counterexample, again: again.counterexample }))
`

it('partitions programs until a removal under their own profile, and replays their failure', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'rollcall-property-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  writeFileSync(join(cwd, 'member.mjs'), MEMBER)
  writeFileSync(join(cwd, 'test.mjs'), TEST)
  const { stdout } = await promisify(execFile)(process.execPath, ['test.mjs'], { cwd })
  const { lan, wan, code, found, again } = JSON.parse(stdout)
  expect(lan.runsWithRemoval).toBe(4)
  expect(wan.runsWithRemoval).toBeGreaterThanOrEqual(3)
  expect(code).toBe('PROPERTY_FAILED')
  expect(found.failure.message).toMatch(/^not always: no removal\n/)
  expect(again.traceHash).toBe(found.traceHash)
})
