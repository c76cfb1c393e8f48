import assert from 'node:assert/strict'
import dotenv from 'dotenv'
import fs from 'fs-extra'
import jwt from 'jsonwebtoken'
import { LRUCache } from 'lru-cache'
import { nanoid } from 'nanoid'
import Queue from 'p-queue'
import { v4, v7 } from 'uuid'
import { z } from 'zod'
import { exercise, NAME } from './exercise.mjs'

await fs.outputFile('/data/config/.env', `SECRET=${NAME}`)
dotenv.config({ path: '/data/config/.env' })
const cache = new LRUCache({ max: 10, ttl: 1000 })
await exercise(async () => {
  cache.set('key', 1)
  const ids = await new Queue({ interval: 1000, intervalCap: 1 }).addAll([() => v4(), () => v7(), () => nanoid()])
  assert.equal(cache.get('key'), undefined)
  return z
    .object({ ids: z.array(z.string()).length(3), iat: z.number() })
    .parse(jwt.verify(jwt.sign({ ids }, process.env.SECRET), NAME))
})
