import assert from 'node:assert/strict'
import { local, request } from './helpers.mjs'

export const program = {
  entry: local('node_modules/fastify-cli/cli.js'),
  // --pretty-logs is a pino transport.
  argv: ['start', '--address', '0.0.0.0', '--log-level', 'info', '--pretty-logs', local('project/app.js')],
}

export async function use(origin) {
  const json = { name: crypto.randomUUID(), password: 'correct' }
  assert.deepEqual(JSON.parse(await request(origin)), { root: true })
  const hash = await request(`${origin}/register`, { json })
  await request(`${origin}/login`, { json })
  await request(`${origin}/login`, { json: { ...json, password: 'wrong' }, status: 401 })
  return hash
}
