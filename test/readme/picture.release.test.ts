import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { reportSvg } from '../../sim/report/html.ts'
import { Simulation } from '../../sim/simulation/simulation.ts'
import { read, ROOT } from '../repository.ts'

const PICTURE = 'sim/report/picture.svg'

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
  if (process.env['UPDATE_TABLES'] === '1') writeFileSync(join(ROOT, PICTURE), reportSvg(sim.history))
  expect(read(PICTURE), 'if the code is right, redraw it: npm run record').toBe(reportSvg(sim.history))
})
