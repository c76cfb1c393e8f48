/** Sends requests to a router. */
import { EventEmitter, on, once } from 'node:events'
import { Agent, request } from 'node:http'
import { finished } from 'node:stream/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { HTTP_PORT } from './layout.ts'

export const INTERVAL_MS = 25

/** Larger than the packets that the fault `mtu` lets through. */
const BODY = Buffer.alloc(2000, 'x')
/** Longer than all tries of any router. */
const GIVE_UP_MS = 15_000

/** Closes an idle connection before the router does, so that no request is lost to that race. */
const agent = new Agent({ keepAlive: true, timeout: 3000 })

export interface Reply {
  /** Undefined if the request has failed. */
  readonly backend: string | undefined
  readonly ms: number
}

/** Never rejects. */
export function post(host: string): Promise<Reply> {
  const sentAt = performance.now()
  return new Promise((resolve) => {
    const end = (backend: string | undefined) => resolve({ backend, ms: performance.now() - sentAt })
    const sent = request({ host, port: HTTP_PORT, method: 'POST', agent, timeout: GIVE_UP_MS }, (response) => {
      let body = ''
      response.on('data', (part) => (body += part))
      response.on('close', () => end(response.complete && response.statusCode === 200 ? body : undefined))
    })
    sent.on('timeout', () => sent.destroy())
    sent.on('error', () => end(undefined))
    sent.end(BODY)
  })
}

/** Rejects unless the status is 200. */
export async function get(host: string, path: string, signal?: AbortSignal): Promise<void> {
  const sent = request({ host, port: HTTP_PORT, path, agent, signal }).on('error', () => {})
  const [response] = await once(sent.end(), 'response')
  await finished(response.resume())
  if (response.statusCode !== 200) throw new Error(`status ${response.statusCode}`)
}

/** Sends at a fixed rate, whether or not replies come, for as long as the process runs. */
export class SteadyClient {
  readonly #requests = new EventEmitter()

  constructor(host: string) {
    void this.#send(host)
  }

  /** Resolves once the next `count` requests are sent, with their replies to come. */
  async next(count: number): Promise<Promise<Reply>[]> {
    const replies: Promise<Reply>[] = []
    for await (const [reply] of on(this.#requests, 'sent')) if (replies.push(reply) === count) break
    return replies
  }

  /** The time until that backend has answered a request that is sent from now on, or `Infinity`. */
  async msUntilReplyOf(backend: string, withinMs: number): Promise<number> {
    const beganAt = performance.now()
    let answeredAt = Infinity
    for await (const [reply] of on(this.#requests, 'sent') as AsyncIterable<[Promise<Reply>]>) {
      if (answeredAt < Infinity || performance.now() - beganAt > withinMs) break
      void reply.then((result) => {
        if (result.backend === backend) answeredAt = Math.min(answeredAt, performance.now())
      })
    }
    return answeredAt - beganAt
  }

  async #send(host: string): Promise<never> {
    for (let dueAt = performance.now(); ; dueAt += INTERVAL_MS) {
      await sleep(Math.max(0, dueAt - performance.now()))
      this.#requests.emit('sent', post(host))
    }
  }
}
