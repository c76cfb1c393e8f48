import assert from 'node:assert/strict'
import { local, request } from './helpers.mjs'

export const program = {
  entry: local('project/.next/standalone/project/server.js'),
  env: { NEXT_TELEMETRY_DISABLED: '1', ROLLCALL_KEY: 'ab'.repeat(32) },
}

export async function use(origin) {
  const renderedAt = async () => /rendered at (\d+)/.exec(await request(`${origin}/clock`))[1]
  assert.match(await request(origin), /hello world/i)
  const first = await renderedAt()
  await new Promise((resolve) => setTimeout(resolve, 6000))
  await renderedAt() // is stale, and starts the next render
  await new Promise((resolve) => setTimeout(resolve, 100))
  assert.notEqual(await renderedAt(), first)
  return request(`${origin}/members`)
}
