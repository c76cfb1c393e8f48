import { join } from 'node:path'
import { expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { podName } from '../ordinary.ts'
import { ROOT } from '../repository.ts'
import { answersNode } from '../sim/node/hosts.ts'

answersNode()

const [NEAR, FAR] = [podName(0), podName(1)]
const GATEWAY_TIMEOUT_MS = 2000

it.each(['turn', 'weight', 'load'])('the gateway avoids an indirect service until the repair: %s', async (CHOICE) => {
  await using sim = new Simulation({
    seed: 1,
    members: [NEAR, FAR, 'gateway', 'client'],
    program: (NAME) =>
      NAME === 'client'
        ? undefined
        : {
            entry: join(ROOT, 'dist/examples/gateway', NAME === 'gateway' ? 'gateway.js' : 'service.js'),
            env: { NAME, CHOICE, HOST: '0.0.0.0', UDP_PORT: '7390', HTTP_PORT: '8080', ROLLCALL_SEEDS: NEAR },
          },
    service: () => ({}),
  })
  const get = async () => (await fetch('http://gateway:8080')).text()
  const used = async (requests = 12) => {
    const answers = await sim.call('client', () => Promise.all(Array.from({ length: requests }, get)))
    return new Set(answers.map((answer) => answer.split(' ')[0]))
  }
  const isIndirect = () => sim.cluster('gateway').member(FAR)?.indirect === true
  await sim.run(5317)
  expect(await used()).toEqual(new Set([NEAR, FAR]))

  sim.cut(['gateway'], [FAR])
  const cutAt = sim.now
  // More requests than open connections, so that some time out while they connect.
  expect(await used(24)).toEqual(new Set([NEAR]))
  expect(sim.now - cutAt).toBeLessThan(2 * GATEWAY_TIMEOUT_MS)

  await sim.runUntil(isIndirect, { withinMs: 31_700 })
  const askedAt = sim.now
  expect(await used()).toEqual(new Set([NEAR]))
  expect(sim.now - askedAt).toBeLessThan(GATEWAY_TIMEOUT_MS)

  sim.heal()
  await sim.runUntil(() => !isIndirect(), { withinMs: 31_700 })
  expect(await used()).toEqual(new Set([NEAR, FAR]))
})
