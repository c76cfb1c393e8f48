import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { reportSvg } from '../../sim/report/html.ts'
import { Simulation } from '../../sim/simulation/simulation.ts'
import { HELLO_TEST, runHelloTest } from '../examples/hello.ts'
import { read, ROOT } from '../repository.ts'

const PICTURE = 'sim/report/picture.svg'
const GUIDE = 'sim/docs/properties.md'

function expectRecorded(path: string, current: string): void {
  if (process.env['UPDATE_TABLES'] === '1') writeFileSync(join(ROOT, path), current)
  expect(read(path), 'if the code is right, update it: npm run record').toBe(current)
}

it('The picture in the READMEs is what the simulator draws now', async () => {
  await using sim = new Simulation({ seed: 7, members: 12 })
  await sim.run(8000)
  sim.crash('m3')
  await sim.run(10_000)
  sim.partition(['m0', 'm1', 'm2', 'm4'])
  await sim.run(30_000)
  sim.heal()
  await sim.run(10_000)
  sim.restart('m3')
  sim.pause('m8', 8000)
  await sim.run(14_000)
  expectRecorded(PICTURE, reportSvg(sim.history))
})

it('The guide to property tests shows the failure that its test prints, and the picture of its replay', () => {
  const { status, stdout } = runHelloTest()
  expect(status).toBe(1)
  const [printed = '', replay] = /PropertyError: [^]*?(replay: .*)[^]*?(?=\n +at )/.exec(stdout) ?? []
  // The guide's prose relies on these.
  expect(printed).toMatch(/no request fails[^]*bridged by m\d[^]*is called with/)
  expect(printed).toMatch(/The requests [^]*m1: GET .* 502 [^]*The last events/)
  expect(printed).toMatch(/m1: join m0 \(also m2, until 3 ms\)[^]*cut m1 -> m2[^]*m1: TCP connect to m2:8080 stalls/)
  expect(printed).not.toContain(': leave ')
  const parts = printed
    .replaceAll(/^ {2}/gm, '')
    .replaceAll(/(?<=^ +|: )\S.*(rollcall-seed-\d+)-\w+[/\\]/gm, '/tmp/$1-XXXXXX/')
    .replaceAll(/^( +[\d.]+ ms .{130}\S*) .*/gm, '$1 …')
    .split(/\n\n(?=Report: |Seed \d+, at )/)
  const [section] = /^## See what happened\n[^]*?^## /m.exec(read(GUIDE))
  expect(section.match(/```log\n/g)).toHaveLength(parts.length)
  expectRecorded(
    GUIDE,
    read(GUIDE).replace(section, () => section.replaceAll(/(?<=```log\n)[^]*?(?=```)/g, () => `${parts.shift()}\n`)),
  )

  // A run that fails at its end is repeated with more time, but the report shows the first.
  const replayed = runHelloTest({
    test: `let first
      ${HELLO_TEST.replace('faults:', `${replay} onSimulation: (sim) => (first ??= sim), faults:`)}
      test.after(() => first.report('failure.svg'))`,
  })
  expect(replayed.stdout).toContain('final check failed: no request fails')
  expectRecorded('sim/docs/failure.svg', readFileSync(join(replayed.folder, 'failure.svg'), 'utf8'))
})
