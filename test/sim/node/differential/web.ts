/** Shared by the HTTP, fetch, UDP and DNS programs. */
import { once } from 'node:events'
import type http from 'node:http'
import type { AddressInfo } from 'node:net'

/** Runs `use` while the server listens on loopback. */
export async function serving<Result>(
  server: http.Server,
  use: (url: string, port: number) => Promise<Result>,
): Promise<Result> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  try {
    return await use(`http://127.0.0.1:${port}/`, port)
  } finally {
    server.close().closeAllConnections()
  }
}

/** What each call returns, or the code that it throws. */
export function attempts(...calls: (() => unknown)[]): unknown[] {
  return calls.map((call) => {
    try {
      return call()
    } catch (error) {
      return (error as NodeJS.ErrnoException).code
    }
  })
}
