/** The HTTP servers of all backends. They run in the caller's process, so that a core carries several runs. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { HTTP_PORT } from '../layout.ts'
import { BACKEND_COUNT, type Reply } from './faults.ts'

export const HOSTS: readonly string[] = Array.from({ length: BACKEND_COUNT }, (_, index) => `127.0.1.${index + 1}`)

/** Longer than any run, so that no request is lost to the closing of an idle connection. */
const KEEP_ALIVE_MS = 300_000

export class Backends {
  /** Key: path. Bound: the requests of a run. */
  readonly #handlers = new Map<string, (backend: number) => Reply>()

  async listen(): Promise<void> {
    for (const [backend, host] of HOSTS.entries()) {
      const server = createServer({ keepAliveTimeout: KEEP_ALIVE_MS }, ({ url = '' }, response) => {
        const reply = this.#handlers.get(url)?.(backend)
        // A health check always passes.
        if (reply === undefined) response.end()
        else if (reply !== 'hang') setTimeout(() => response.writeHead(reply.status).end(), reply.afterMs)
      })
      await once(server.listen(HTTP_PORT, host), 'listening')
    }
  }

  /** Prepares for one request. `visited` collects the backends that get it. */
  expect(reply: (backend: number) => Reply): { readonly path: string; readonly visited: readonly number[] } {
    const path = `/${this.#handlers.size}`
    const visited: number[] = []
    this.#handlers.set(path, (backend) => {
      visited.push(backend)
      return reply(backend)
    })
    return { path, visited }
  }
}
