import assert from 'node:assert/strict'
import compression from 'compression'
import express from 'express'
import { exercise, NAME, PEER, PEER_URL, PORT } from './exercise.mjs'

const app = express().use(compression()).use(express.json())
app.post('/', (request, response) => response.send(NAME.repeat(request.body.times))).listen(PORT)
await exercise(async () => {
  for (const encoding of ['gzip', 'br']) {
    const headers = { 'content-type': 'application/json', 'accept-encoding': encoding }
    const response = await fetch(PEER_URL, { method: 'POST', headers, body: '{"times":5000}' })
    assert.equal(response.headers.get('content-encoding'), encoding)
    assert.equal(await response.text(), PEER.repeat(5000))
  }
})
