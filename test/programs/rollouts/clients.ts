/** A steady load with the mix of examples/guide/balancer.mjs: half are reads, and half are slow uploads. */
import { once } from 'node:events'
import { Agent, type ClientRequest, request } from 'node:http'
import { text } from 'node:stream/consumers'

/** Each of three hosts gets four requests a second, so a wait that is one second short loses several in each stop. */
const INTERVAL_MS = 83
const LONGEST_UPLOAD_MS = 9000
const TIMEOUT_MS = 30_000

export class Clients implements Disposable {
  /** A line for each request that failed. */
  readonly failures: string[] = []
  readonly #requests: Promise<unknown>[] = []
  readonly #pool = new Agent({ keepAlive: true })
  readonly #timer = setInterval(() => this.#sendNext(), INTERVAL_MS)
  readonly #socketPath: string

  constructor(socketPath: string) {
    this.#socketPath = socketPath
  }

  /** Waits for the open requests, and returns how many were sent in all. */
  async finish(): Promise<number> {
    clearInterval(this.#timer)
    return (await Promise.all(this.#requests)).length
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer)
    this.#pool.destroy()
  }

  #sendNext(): void {
    const count = this.#requests.length
    const path = `/item-${count % 100}`
    const outcome = count % 2 === 0 ? this.#read(path, this.#pool) : this.#upload(path)
    this.#requests.push(outcome.catch((error) => this.failures.push(`${path}: ${error.message}`)))
  }

  /**
   * A server may close an idle connection just as HAProxy reuses it, with or without a rollout. HAProxy then hangs up, and
   * expects the client to repeat the request. It takes that risk only if the client has reused a connection too.
   */
  async #read(path: string, agent: Agent | false): Promise<void> {
    const sent = this.#open('GET', path, agent).end()
    try {
      await expectSuccess(sent)
    } catch (error) {
      if (!sent.reusedSocket || error.code !== 'ECONNRESET') throw error
      await this.#read(path, false)
    }
  }

  /** It must not be repeated, so it has its own connection. */
  #upload(path: string): Promise<void> {
    const sent = this.#open('POST', path, false)
    sent.setHeader('content-type', 'text/plain').write('the first part')
    setTimeout(() => sent.end(), Math.random() * LONGEST_UPLOAD_MS)
    return expectSuccess(sent)
  }

  #open(method: string, path: string, agent: Agent | false): ClientRequest {
    const sent = request({ socketPath: this.#socketPath, method, path, agent, signal: AbortSignal.timeout(TIMEOUT_MS) })
    return sent.on('error', () => {}) // expectSuccess() reports it
  }
}

async function expectSuccess(sent: ClientRequest): Promise<void> {
  const [response] = await once(sent, 'response')
  const [firstLine] = (await text(response)).split('\n')
  if (response.statusCode !== 200) throw new Error(`${response.statusCode} ${firstLine}`)
}
