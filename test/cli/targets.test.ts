import { expect, it } from 'vitest'
import { addressesOf, seedOf } from '../../src/cli/targets.ts'

const pods = [1, 2, 3, 4, 5]
const [ipv6, ipv4] = [pods.map((pod) => `fd00::${pod}`), pods.map((pod) => `10.9.0.${pod}`)]

it('takes a few addresses of each family from a dual-stack name', async () => {
  const addresses = await addressesOf(seedOf('members.test'), { resolve: async () => [...ipv6, ...ipv4] })
  expect(addresses.map(({ host }) => host)).toEqual([...ipv6.slice(0, 4), ...ipv4.slice(0, 4)])
})
