/**
 * A load balancer and its clients, as a backend for a simulation. It checks `/ready` on port 8080 of each host in `HOSTS`, and sends
 * requests to those that passed their last check. It retries nothing.
 */
import { once } from 'node:events'
import { request } from 'node:http'
import { text } from 'node:stream/consumers'

const { HOSTS, REQUESTS_PER_CHECK = 1 } = process.env
const CHECK_INTERVAL_MS = 2000
/** Half of the requests are slow uploads, which may outlast the service's wait. */
const SLOW_SHARE = 0.5
const LONGEST_UPLOAD_MS = 9000
const TIMEOUT_MS = 20_000

/** A line for each request that failed. */
export const failures = []
/** The hosts that have served a request. */
export const served = new Set()

/** Rejects unless the response has the status 200. */
async function send(host, path, { method = 'GET', uploadMs = 0, timeoutMs = TIMEOUT_MS } = {}) {
  const sent = request({ host, port: 8080, path, method, signal: AbortSignal.timeout(timeoutMs) })
  sent.on('error', () => {}) // once() and text() report it
  if (uploadMs > 0) sent.write('the first part')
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

async function check(host) {
  await send(host, '/ready', { timeoutMs: CHECK_INTERVAL_MS })
  for (let count = 0; count < Number(REQUESTS_PER_CHECK); count++) {
    setTimeout(() => void sendRequest(host), Math.random() * CHECK_INTERVAL_MS)
  }
}

setInterval(() => {
  for (const host of HOSTS.split(',')) check(host).catch(() => {}) // it is not ready
}, CHECK_INTERVAL_MS)
