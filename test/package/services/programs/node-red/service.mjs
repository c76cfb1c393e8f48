import assert from 'node:assert/strict'
import { local, request, withMember } from './helpers.mjs'

export const program = withMember(
  'node_modules/node-red/red.js',
  '--no-telemetry',
  // Otherwise it copies this file without a sync, and a power loss leaves it without its settings.
  '--settings',
  local('node_modules/node-red/settings.js'),
  '--userDir',
  local('user'),
  local('flows.json'),
)

export async function use(origin) {
  assert.equal(await request(`${origin}/double`, { json: { n: 21 } }), '{"n":42}')
  return request(`${origin}/flows`)
}
