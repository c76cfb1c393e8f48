import assert from 'node:assert/strict'
import { fileURLToPath } from 'node:url'

export const PORT = '3000'
export const TIMEOUT_MS = 5000

export const local = (path) => fileURLToPath(new URL(path, import.meta.url))
export const withMember = (main, ...argv) => ({ entry: local('with-member.mjs'), env: { MAIN: local(main) }, argv })

// Resolves with the body of a response that must have the given status.
export async function request(url, { status = 200, json, headers, ...options } = {}) {
  const response = await fetch(url, {
    ...(json && { method: 'POST', body: JSON.stringify(json) }),
    headers: { ...(json && { 'content-type': 'application/json' }), ...headers },
    signal: AbortSignal.timeout(TIMEOUT_MS),
    ...options,
  })
  const body = await response.text()
  assert.equal(response.status, status, `${url} answered ${response.status}: ${body}`)
  return body
}
