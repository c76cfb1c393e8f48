import assert from 'node:assert/strict'
import { local, PORT, request, withMember } from './helpers.mjs'

const argv = ['--directory', local('buckets'), '--address', '0.0.0.0', '--port', PORT, '--no-vhost-buckets']
export const program = withMember('node_modules/s3rver/bin/s3rver.js', ...argv)

export async function use(origin) {
  const bucket = `${origin}/${crypto.randomUUID()}`
  await request(bucket, { method: 'PUT' })
  await request(`${bucket}/notes/first`, { method: 'PUT', body: bucket })
  assert.equal(await request(`${bucket}/notes/first`), bucket)
  return request(bucket)
}
