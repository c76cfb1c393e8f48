// The program of faults.mjs.
import { Redis } from 'ioredis'

export const redis = new Redis('redis://:hunter2@redis', { maxRetriesPerRequest: null }).on('error', () => {})

export const send = (lines) => Promise.all(lines.map((line) => redis.call(...(line.split?.(' ') ?? line))))

export function order() {
  console.log('ordering')
  return redis.sadd('orders', '<b>')
}

export async function flood() {
  for (let round = 0; round < 200; round++) await send(Array.from({ length: 5 }, () => 'incr polls'))
}
