// setup.mjs
import 'rollcall/sim/node'
import { redis } from 'rollcall/sim/backends'

const entry = new URL('./server.mjs', import.meta.url)
const env = { REDIS_URL: 'redis://redis' }

export const setup = { members: 2, program: () => ({ entry, env }), backends: { redis: await redis() } }

export async function request(method, path) {
  const reply = await fetch(`http://localhost:8080${path}`, { method, signal: AbortSignal.timeout(5000) })
  if (!reply.ok) throw new Error(`status ${reply.status}`)
  return reply.json()
}
