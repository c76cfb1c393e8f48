// The program of lua.mjs, which also imports it for the real server.
import { Redis } from 'ioredis'

/** Resolves to the reply or the error of each script. */
export async function evaluate(address, scripts) {
  const redis = new Redis(`redis://${address}`, { stringNumbers: true })
  const replies = await Promise.all(scripts.map((script) => redis.eval(script, 0).catch(String)))
  redis.disconnect()
  return replies
}

// Keeps a simulated process alive.
setInterval(() => {}, 60_000)
