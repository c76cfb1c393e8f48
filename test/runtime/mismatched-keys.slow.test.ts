import { expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { ordinaryOptions, podNames } from '../ordinary.ts'

it('names keys in each warning about a link that a skipped step of a rotation has broken', async () => {
  const members = podNames(5)
  const [behind, ahead] = members.slice(3)
  const key = Buffer.alloc(32, 7).toString('base64')
  await using sim = new Simulation({ seed: 1, members, warm: true, checks: false, options: ordinaryOptions })
  const warnings = []
  sim.on('warning', (host, { message }) => host === ahead && warnings.push(message))
  await sim.run(3170)
  for (const host of members) if (host !== behind) sim.cluster(host).keys.add(key)
  sim.cluster(ahead).keys.use(key)
  sim.cluster(ahead).send(behind, 'hello')
  await sim.run(45_300)
  expect(warnings).toContainEqual(expect.stringContaining('has no direct link'))
  expect(warnings.filter((text) => !/\bkeys?\b/.test(text))).toEqual([])
})
