/** Pools on networks other than 10.0.0.0/8. */
import { expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'

/** What a pool makes of these templates, for a peer at `${prefix}3`. */
async function endpointsAt(prefix, host, templates) {
  const members = podNames(2)
  await using sim = new Simulation({ seed: 1, members, options: (name) => ({ ...ordinaryOptions(name), host }) })
  for (const [index, name] of members.entries()) sim.addresses(name, [`${prefix}${index + 2}`])
  await sim.runUntil(() => sim.converged())
  const pools = templates.map((template) =>
    sim.cluster(members[0]).pool({ endpoint: (member) => template.replaceAll('HOST', member.host) }),
  )
  return await sim.settle(Promise.all(pools.map((pool) => pool.run((endpoint) => endpoint))))
}

it.each(['fd12:3456::', '2001:db8::'])('An address in %s gets brackets only where a URL needs them', async (prefix) => {
  const repaired = ['http://HOST:8080', 'https://HOST/?from=HOST', 'redis://user:secret@HOST:6379/1']
  const kept = ['HOST', 'HOST:8080', '[HOST]:8080', 'http://[HOST]:8080', 'http://proxy/HOST', 'http://HOST:undefined']
  const expected = [...repaired.map((template) => template.replace('HOST', '[HOST]')), ...kept]
  expect(await endpointsAt(prefix, '::', [...repaired, ...kept])).toEqual(
    expected.map((template) => template.replaceAll('HOST', `${prefix}3`)),
  )
})

it('Members in 240.0.0.0/4 find and call each other', async () => {
  expect(await endpointsAt('240.1.0.', '0.0.0.0', ['http://HOST'])).toEqual(['http://240.1.0.3'])
})
