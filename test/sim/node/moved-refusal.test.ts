import { connect } from 'node:net'
import { expect, it } from 'vitest'
import { answersNode, hosts } from './hosts.ts'

answersNode()

it('A refusal counts for its host, even if that moves while it is under way', async () => {
  const client = () => ({ connect: () => void connect(8080, 'web').on('error', () => {}) })
  await using sim = hosts({ client, web: () => {} }, { network: { latencyMs: 40 } })
  await sim.run(1137)
  for (const waitMs of [211, 61]) {
    await sim.call('client', (service) => service.connect())
    await sim.run(waitMs)
  }
  sim.restart('web', { newAddress: true })
  await sim.run(211)
  expect([...sim.record.connections]).toMatchObject([['web:8080', { refused: 2 }]])
})
