import assert from 'node:assert/strict'
import { local, PORT, request, withMember } from './helpers.mjs'

const argv = ['--watch', local('db.json'), '--host', '0.0.0.0', '--port', PORT]
export const program = withMember('node_modules/json-server/lib/cli/bin.js', ...argv)
program.env.UNSYNCED_JSON = local('db.json')

export async function use(origin) {
  const post = await request(`${origin}/posts`, { json: { title: crypto.randomUUID() }, status: 201 })
  assert.equal(await request(`${origin}/posts/${JSON.parse(post).id}`), post)
  return post
}
