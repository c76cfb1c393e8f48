/** What the first simulation guides say of their examples. readme/picture.release.test.ts records the failure that they show. */
import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { read, ROOT } from '../repository.ts'
import { HELLO, runHelloTest } from './hello.ts'

const GUIDE = 'sim/docs/properties.md'
const [, bug, fix] = /^```diff\n-(.*)\n\+(.*)\n```/m.exec(read(GUIDE))
const FIXED = HELLO.replace(bug, fix)

it.each(['join', 'leave'])('the test of handlers fails without the %s handler', (event) => {
  const test = read('examples/guide/handlers.mjs').replace(`cluster.on('${event}'`, `cluster.on('recover'`)
  expect(runHelloTest({ test }).status).toBe(1)
})

it('the property test passes with the fix that the guide shows', () => {
  const { status, stdout } = runHelloTest({ service: FIXED })
  expect(status, stdout).toBe(0)
})

it('the fixed service passes a short harsh search with the conditions that the guide shows', () => {
  const test = read('examples/guide/hello-harsh-test.mjs').replace(
    '{ signal })\n',
    '{ signal, runs: 5, workers: 2 })\n',
  )
  const { status, stdout } = runHelloTest({ test, service: FIXED })
  expect(status, stdout).toBe(0)
})

it('a scripted firewall fails a request only without that fix', () => {
  const test = `
    import 'rollcall/sim/node'
    import { Simulation } from 'rollcall/sim'
    const program = (name) => ({ entry: 'hello.mjs', env: { NAME: name, ROLLCALL_SEEDS: 'm0,m1' } })
    const sim = new Simulation({ seed: 1, members: 3, program })
    await sim.run(5000)
    sim.cut(['m0'], ['m1'], { protocol: 'tcp' })
    for (let i = 0; i < 10; i++) console.log((await sim.call('m0', () => fetch('http://localhost:8080'))).status)`
  expect(runHelloTest({ test }).stdout).toContain('502')
  expect(runHelloTest({ test, service: FIXED }).stdout).toBe('200\n'.repeat(10))
})

it.each([
  ['guide/partition-service', "leaders before: [ 'm0' ]\nleaders while split: [ 'm0', 'm2' ]\n"],
  [
    'partition-property',
    `20 runs, 20 with a member removed
  fault "partition": 20 runs
  finally "m0 lists everyone again": 20 runs
  sometimes "m0 removes a peer": 20 runs`,
  ],
])('examples/%s.ts prints its result', (name, expected) => {
  const options = { cwd: ROOT, encoding: 'utf8', timeout: 600_000 }
  expect(execFileSync(process.execPath, [`dist/examples/${name}.js`], options)).toContain(expected)
})
