import assert from 'node:assert/strict'
import { local, request } from './helpers.mjs'

export const program = { entry: local('project/src/main.ts'), env: { HOST: '0.0.0.0' } }

export async function use(origin) {
  assert.equal(await request(origin), 'Hello World!')
  return request(`${origin}/missing`, { status: 404 })
}
