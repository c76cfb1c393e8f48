// Stands in for the system that gets the events. It records repeats too, which a real one would ignore by their number.
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

export const arrivals = []

createServer(async (request, response) => {
  const event = await json(request).catch(() => undefined)
  if (event === undefined) return response.writeHead(400).end()
  arrivals.push(event)
  console.log(event.tenant, event.number, event.body)
  await sleep(500 * Math.random()) // its work
  return response.end()
}).listen(Number(process.env.HTTP_PORT ?? 9000), process.env.HOST)
