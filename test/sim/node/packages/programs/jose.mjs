import assert from 'node:assert/strict'
import { createServer } from 'node:http'
import { jwtVerify, SignJWT } from 'jose'
import { exercise, NAME, PEER, PEER_URL, PORT } from './exercise.mjs'

const secret = Buffer.alloc(32, 1)
const token = new SignJWT({ sub: NAME })
  .setProtectedHeader({ alg: 'HS256' })
  .setJti(crypto.randomUUID())
  .setExpirationTime('1m')
createServer(async (_, response) => response.end(await token.sign(secret))).listen(PORT)
await exercise(async () => {
  const { payload } = await jwtVerify(await (await fetch(PEER_URL)).text(), secret)
  assert.equal(payload.sub, PEER)
  return payload
})
