import crypto from 'node:crypto'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { playTwice } from '../../../../sim/simulation/twice.ts'
import { answersNode, hosts } from '../hosts.ts'
import { collectWarnings } from '../warnings.ts'

answersNode()
const warnings = collectWarnings()

const { subtle } = crypto
const DATA = Buffer.from('tea')
const ec = crypto.generateKeyPairSync('ec', { namedCurve: 'P-256' })
const rsa = crypto.generateKeyPairSync('rsa', { modulusLength: 1024 })

function loggedTwice(compute: () => unknown) {
  const make = () =>
    new Simulation({
      seed: 1,
      members: 1,
      service: async ({ log }) => log(Buffer.from((await compute()) as Buffer).toString('hex')),
    })
  return playTwice(make, (sim) => sim.run(10))
}

it('Web Crypto completes in the order of the calls and takes no virtual time', async () => {
  await using sim = hosts({ a: () => {} })
  await sim.run(100)
  const order: number[] = []
  await sim.call('a', async () => {
    const key = await subtle.importKey('raw', DATA, 'PBKDF2', false, ['deriveBits'])
    await Promise.all(
      [50_000, 1].map(async (iterations) => {
        await subtle.deriveBits({ name: 'PBKDF2', hash: 'SHA-256', salt: DATA, iterations }, key, 8)
        order.push(iterations)
      }),
    )
  })
  expect([order, sim.now]).toEqual([[50_000, 1], 100])
})

it.each<[string, () => unknown]>([
  ['generateKeySync', () => crypto.generateKeySync('aes', { length: 128 }).export()],
  [
    'generateKey',
    () => new Promise((resolve) => crypto.generateKey('hmac', { length: 64 }, (_, key) => resolve(key.export()))),
  ],
  [
    'subtle.generateKey',
    async () => subtle.exportKey('raw', await subtle.generateKey({ name: 'HMAC', hash: 'SHA-1' }, true, ['sign'])),
  ],
  [
    'a signature that is only verified',
    () => String(crypto.verify('sha256', DATA, ec.publicKey, crypto.sign('sha256', DATA, ec.privateKey))),
  ],
])('A run with %s repeats', async (_, compute) => {
  await expect(loggedTwice(compute)).resolves.toMatch(/^[\da-f]{16}$/)
  expect(warnings).toEqual([])
})

it.each<[string, () => unknown]>([
  [
    'key pair generation',
    () => crypto.generateKeyPairSync('ed25519').publicKey.export({ type: 'spki', format: 'der' }),
  ],
  [
    'ECDSA',
    () =>
      crypto
        .createSign('sha256')
        .update(DATA)
        .sign(ec.privateKey.export({ type: 'pkcs8', format: 'pem' })),
  ],
  [
    'ECDSA',
    async () => {
      const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }
      return subtle.sign(algorithm, (await subtle.generateKey(algorithm, false, ['sign'])).privateKey, DATA)
    },
  ],
  [
    'RSA-PSS',
    () => crypto.sign('sha256', DATA, { key: rsa.privateKey, padding: crypto.constants.RSA_PKCS1_PSS_PADDING }),
  ],
  ['RSA-OAEP', () => crypto.publicEncrypt(rsa.publicKey, DATA)],
  ['ECDH', () => crypto.createECDH('prime256v1').generateKeys()],
  ['prime generation', () => crypto.generatePrimeSync(64)],
])('A run that does not repeat names %s as the cause', async (operation, compute) => {
  await expect(loggedTwice(compute)).rejects.toThrow(`m0 drew OpenSSL's own randomness for ${operation}`)
})

it.each<[string, () => unknown]>([
  ['generateKeyPairSync', () => crypto.generateKeyPairSync('ed25519')],
  ['generateKeyPair', () => crypto.generateKeyPair('ed25519', {}, () => {})],
  ['generateKeyPair', () => promisify(crypto.generateKeyPair)('ed25519')],
  ['generateKey', () => subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, false, ['sign'])],
  ['generateKeys', () => crypto.createECDH('prime256v1').generateKeys()],
])('A key pair from %s gives one warning', async (api, generate) => {
  await using sim = hosts({ a: generate, b: generate })
  await sim.run(100)
  expect(warnings).toEqual([expect.stringMatching(`key pair generation \\(${api}\\).* Use fixed keys`)])
})
