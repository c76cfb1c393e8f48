import crypto from 'node:crypto'
import fs from 'node:fs'
import { readFile, stat } from 'node:fs/promises'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import zlib from 'node:zlib'
import { expect, it } from 'vitest'
import { answersNode, hosts } from './hosts.ts'

answersNode()

const HERE = new URL(import.meta.url)

it('A simulated host reads files, compresses and derives keys in virtual time, however it asks for them', async () => {
  const sim = hosts({ a: () => {} })
  await sim.run(100)
  const own = fs.readFileSync(HERE, 'utf8')
  expect(await sim.call('a', async () => [
    await readFile(HERE, 'utf8') === own, await promisify(fs.readFile)(HERE, 'utf8') === own, await text(fs.createReadStream(HERE)) === own,
    (await stat(HERE)).isFile(), (await promisify(fs.stat)(HERE)).size, await readFile('/nowhere').catch(({ code }) => code),
    String(await promisify(zlib.gunzip)(await promisify(zlib.gzip)('tea'))),
    await promisify<string, string, number, Buffer>(crypto.scrypt)('a', 'b', 8).then((key) => key.toString('hex')),
  ])).toEqual([true, true, true, true, Buffer.byteLength(own), 'ENOENT', 'tea', crypto.scryptSync('a', 'b', 8).toString('hex')])
  expect(sim.now).toBe(100)
})
