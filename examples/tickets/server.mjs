// server.mjs
import { once } from 'node:events'
import express from 'express'
import { Redis } from 'ioredis'

export const redis = new Redis(process.env.REDIS_URL).on('error', (error) => console.warn(error.message))
const app = express()

app.put('/orders/:id', async (request, response) => {
  const isNew = await redis.sadd('orders', request.params.id)
  if (isNew) await redis.incr('sold')
  response.json(request.params.id)
})

app.get('/sales', async (request, response) => {
  response.json({ orders: await redis.smembers('orders'), sold: Number(await redis.get('sold')) })
})

export const server = app.listen(8080)
await once(server, 'listening')
