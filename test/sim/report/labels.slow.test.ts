/** How a report names groups of members. */
import { expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { reportHtml } from '../../../sim/report/html.ts'
import { textWidth } from '../../../sim/report/svg.ts'
import { ordinaryOptions } from '../../ordinary.ts'

it('names both sides in full, and counts the hosts whose logs it shows', async () => {
  const service = (host) => void host.log(`${host.name} is ready`)
  await using sim = new Simulation({ seed: 1, members: 22, warm: true, options: ordinaryOptions, service })
  const [left, right] = [sim.hosts.slice(0, 11), sim.hosts.slice(11)]
  await sim.run(137)
  sim.cut(left, right)
  await sim.run(73)
  const html = reportHtml(sim.history)
  for (const label of ['m0 to m10', 'm11 to m21']) {
    const [, endX] = new RegExp(`<text x="([\\d.]+)"[^>]*"end">${label}<`).exec(html)
    expect(Number(endX)).toBeGreaterThan(textWidth(label))
  }
  expect(html).toContain('Logs and warnings (8 of 22 hosts)')
  expect(html).toContain('from (m0 to m10) to (m11 to m21)')
})
