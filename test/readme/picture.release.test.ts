import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { reportSvg } from '../../sim/report/html.ts'
import { Simulation } from '../../sim/simulation/simulation.ts'
import { ROOT } from '../repository.ts'

it('The picture in the READMEs is what the simulator draws now', { timeout: 60_000 }, async () => {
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
  const file = join(ROOT, 'sim/report/picture.svg')
  if (process.env['UPDATE_TABLES'] === '1') writeFileSync(file, reportSvg(sim.history))
  expect(readFileSync(file, 'utf8'), 'if the code is right, draw it anew: UPDATE_TABLES=1 npx vitest run --dir test test/readme').toBe(reportSvg(sim.history))
})
