/**
 * A load balancer and its clients, as a backend for a simulation. It checks `/ready` on port 8080 of each host in `HOSTS`, and sends
 * requests to those that passed one of their last three checks. It retries nothing.
 */
import { once } from 'node:events'
import { Agent, request } from 'node:http'
import { text } from 'node:stream/consumers'

const { HOSTS, REQUESTS_PER_CHECK = 1 } = process.env
/** HAProxy's defaults for `inter` and `fall`. */
const CHECK_INTERVAL_MS = 2000
const FAILURE_THRESHOLD = 3
/** Half of the requests are slow uploads, which may outlast the service's wait. */
const SLOW_SHARE = 0.5
const LONGEST_UPLOAD_MS = 9000
const TIMEOUT_MS = 20_000

/** A line for each request that failed. */
export const failures = []
/** The hosts that have served a request. */
export const served = new Set()
/** The hosts that passed their last check. */
export const ready = new Set()

/** Node's default agent closes a connection after 5 idle seconds, which would hide a server that waits for it. */
const pool = new Agent({ keepAlive: true, timeout: 60_000 })

/** Rejects unless the response has the status 200. */
async function send(host, path, { method = 'GET', uploadMs = 0, timeoutMs = TIMEOUT_MS, agent = pool } = {}) {
  const sent = request({ host, port: 8080, path, method, agent, signal: AbortSignal.timeout(timeoutMs) })
  sent.on('error', () => {}) // once() and text() report it
  if (uploadMs > 0) sent.setHeader('content-type', 'text/plain').write('the first part')
  setTimeout(() => sent.end(), uploadMs)
  const [response] = await once(sent, 'response')
  const body = await text(response)
  if (response.statusCode !== 200) throw new Error(`${response.statusCode} ${body}`)
}

async function sendRequest(host) {
  const path = `/item-${Math.floor(Math.random() * 100)}`
  const options = Math.random() < SLOW_SHARE ? { method: 'POST', uploadMs: Math.random() * LONGEST_UPLOAD_MS } : {}
  await send(host, path, options).then(
    () => served.add(host),
    (error) => failures.push(`${host}${path}: ${error.message}`),
  )
}

/** Each check has its own connection, so that checks cannot keep a closed server alive. */
async function check(host) {
  await send(host, '/ready', { timeoutMs: CHECK_INTERVAL_MS, agent: false }).then(
    () => ready.add(host),
    () => ready.delete(host),
  )
}

for (const host of HOSTS.split(',')) {
  let failedChecks = FAILURE_THRESHOLD
  const route = () => {
    if (failedChecks < FAILURE_THRESHOLD) void sendRequest(host)
  }
  setInterval(async () => {
    await check(host)
    failedChecks = ready.has(host) ? 0 : failedChecks + 1
    for (let count = 0; count < Number(REQUESTS_PER_CHECK); count++) {
      setTimeout(route, Math.random() * CHECK_INTERVAL_MS)
    }
  }, CHECK_INTERVAL_MS)
}
