import assert from 'node:assert/strict'
import { createServer } from 'node:http'
import { collectDefaultMetrics, Counter, register } from 'prom-client'
import { exercise, PEER_URL, PORT } from './exercise.mjs'

collectDefaultMetrics()
new Counter({ name: 'starts_total', help: 'Starts of this process' }).inc()
createServer(async (_, response) => response.end(await register.metrics())).listen(PORT)
await exercise(async () => {
  const metrics = await (await fetch(PEER_URL)).text()
  assert.match(metrics, /^starts_total 1$/m)
  assert.match(metrics, /^nodejs_eventloop_lag_seconds /m)
  return metrics.replace(/^#.*\n/gm, '')
})
