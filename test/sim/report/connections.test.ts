import net from 'node:net'
import { expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { answersNode } from '../node/hosts.ts'

answersNode()

it('counts accepted and refused connections by the destination that the user knows', async () => {
  await using sim = new Simulation({
    seed: 1,
    members: ['db', 'api'],
    service: ({ name }) => {
      if (name === 'db') net.createServer().listen(5432)
    },
  })
  await sim.run(100)
  await sim.call('api', () => {
    for (const [host, port] of [
      ['db', 5432],
      ['db', 5432],
      ['db', 1],
      ['127.0.0.1', 6379],
      ['cache', 6379],
    ] as const)
      net.connect(port, host).on('error', () => {})
  })
  await sim.run(100)
  expect(Object.fromEntries(sim.record.connections)).toEqual({
    'db:5432': { accepted: 2, refused: 0 },
    'db:1': { accepted: 0, refused: 1 },
    '127.0.0.1:6379': { accepted: 0, refused: 1 },
    cache: { accepted: 0, refused: 1 },
  })
})
