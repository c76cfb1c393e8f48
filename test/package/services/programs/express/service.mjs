import assert from 'node:assert/strict'
import { request, withMember } from './helpers.mjs'

export const program = withMember('project/bin/www')

export async function use(origin) {
  assert.match(await request(origin), /<title>Express/)
  await request(`${origin}/missing`, { status: 404 })
  return request(`${origin}/stylesheets/style.css`)
}
