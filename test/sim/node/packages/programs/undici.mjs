import assert from 'node:assert/strict'
import { createServer } from 'node:http'
import { Agent, fetch, getGlobalDispatcher, request } from 'undici'
import { exercise, NAME, PEER, PEER_URL, PORT } from './exercise.mjs'

const impatient = new Agent({ headersTimeout: 1500 })
createServer(({ url }, response) => url === '/never' || response.end(NAME)).listen(PORT)
await assert.rejects(request(`http://localhost:${PORT}/never`, { dispatcher: impatient }), {
  code: 'UND_ERR_HEADERS_TIMEOUT',
})
await exercise(async () => {
  assert.ok(getGlobalDispatcher() instanceof Agent)
  assert.equal(await (await request(PEER_URL)).body.text(), PEER)
  assert.equal(await (await fetch(PEER_URL)).text(), PEER)
})
