/** The Redis recipe of sim/docs/backends.md, unchanged, with the built rollcall, and beside a real server. */
import { expect, it } from 'vitest'
import { COMMAND_LIMIT_MS } from '../package/installation.ts'
import { read } from '../repository.ts'
import { useRecipe } from './backends/recipe.ts'
import { withServer } from './backends/servers.ts'

const PACKAGES = ['js-redis-server@0.3.0', 'lua-redis-wasm@1.5.0', 'ioredis@5.11.1', 'bullmq@6.9.0']
const CLIENTS = ['redis@6.4.0', 'redlock@4.2.0', 'rate-limiter-flexible@11.7.1']

const project = useRecipe('redis', [...PACKAGES, ...CLIENTS])
const json = async (...args: string[]) => JSON.parse(await project.node(...args))

it('the page installs the tested versions', () => {
  expect(read('sim/docs/backends.md')).toContain(PACKAGES.join(' '))
})

it('clients see what they see of a real server, except for the stated limit', async () => {
  const real = JSON.parse(await withServer('redis', (address) => project.node('real.mjs', address)))
  const simulated = await json('simulated.mjs', 'redis.mjs', '6379')
  expect(simulated.same).toEqual(real.same)
  expect(real.limits).toEqual({ longNumberInLua: 1_234_567_890_123_456 })
  expect(simulated.limits).toEqual({ longNumberInLua: 1_234_567_890_123_500 })
  expect(simulated.warnings.same).toEqual([])
  expect(simulated.simulatedOnly).toEqual({ tls: 'PONG', expiresInVirtualTime: ['open', null] })
})

it('the search finds the planted bug', async () => {
  await expect(project.run('env', 'ONCE=off', process.execPath, 'check.mjs')).rejects.toThrow(/was booked [2-9] times/)
})

it('the correct service passes 30 harsh runs', { timeout: COMMAND_LIMIT_MS }, async () => {
  const { failure, runs, calls } = await json('search.mjs', 'property.mjs', '{ "runs": 30 }')
  expect({ failure, runs }).toEqual({ runs: 30 })
  expect(calls.succeeded).toBeGreaterThan(calls.made / 3)
})
