import assert from 'node:assert/strict'
import { local, PORT, request, withMember } from './helpers.mjs'

const argv = ['--config', local('config.yaml'), '--listen', `0.0.0.0:${PORT}`]
export const program = withMember('node_modules/verdaccio/bin/verdaccio', ...argv)
program.env.UNSYNCED_JSON = local('storage/.verdaccio-db.json')

// Publishes a package, and downloads it.
export async function use(origin) {
  const name = `package-${crypto.randomUUID()}`
  const file = `${name}-1.0.0.tgz`
  const tarball = `${origin}/${name}/-/${file}`
  const json = {
    name,
    'dist-tags': { latest: '1.0.0' },
    versions: { '1.0.0': { name, version: '1.0.0', dist: { tarball } } },
    _attachments: { [file]: { data: btoa(name), length: name.length } },
  }
  await request(`${origin}/${name}`, { method: 'PUT', json, status: 201 })
  assert.equal(await request(tarball), name)
  return request(`${origin}/${name}`)
}
