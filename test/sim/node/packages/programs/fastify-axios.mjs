import assert from 'node:assert/strict'
import axios from 'axios'
import fastify from 'fastify'
import { exercise, NAME, PEER, PEER_URL, PORT } from './exercise.mjs'

await fastify({ logger: true })
  .get('/', () => ({ name: NAME }))
  .listen({ port: PORT, host: '0.0.0.0' })
await exercise(async () => assert.deepEqual((await axios.get(PEER_URL)).data, { name: PEER }))
