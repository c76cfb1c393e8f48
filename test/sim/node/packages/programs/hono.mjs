import assert from 'node:assert/strict'
import { serve } from '@hono/node-server'
import { Hono } from 'hono'
import { exercise, NAME, PEER, PEER_URL, PORT } from './exercise.mjs'

const app = new Hono().post('/', async (context) => context.text((await context.req.text()) + NAME))
serve({ fetch: app.fetch, port: PORT })
await exercise(async () =>
  assert.equal(await (await fetch(PEER_URL, { method: 'POST', body: NAME })).text(), NAME + PEER),
)
