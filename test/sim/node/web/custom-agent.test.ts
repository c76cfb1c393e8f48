import https from 'node:https'
import { expect, it, onTestFinished } from 'vitest'
import { presentNode } from '../../../../sim/node/answers.ts'
import { forgetConnections } from '../../../../sim/node/web/http.ts'
import { answersNode, hosts } from '../hosts.ts'

answersNode()

it('A process can end while the global agent is one without a pool', async () => {
  const { globalAgent } = https
  onTestFinished(() => void Object.assign(https, { globalAgent }))
  Object.assign(https, { globalAgent: { addRequest: () => {} } })
  await using sim = hosts({ a: () => {} })
  await sim.run(100)
  await sim.call('a', () => expect(() => forgetConnections(presentNode())).not.toThrow())
})
