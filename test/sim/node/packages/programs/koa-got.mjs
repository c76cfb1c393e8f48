import assert from 'node:assert/strict'
import got from 'got'
import Koa from 'koa'
import { exercise, NAME, PEER, PEER_URL, PORT } from './exercise.mjs'

new Koa().use((context) => (context.body = NAME)).listen(PORT)
await exercise(async () => assert.equal(await got(PEER_URL).text(), PEER))
