/**
 * Tells what a client asks for, and what it gets: for people who read why a run failed. On connections it reads the first line of what goes
 * out and comes in, so it knows the requests of all libraries that speak HTTP. `fetch` says nothing to a connection before that is open, so
 * its requests are told when it is called, and then found again on their connection.
 */
import type { SimulatedNode } from '../answers.ts'

/** Enough for the line of a request and the host behind it. */
const MOST_READ = 1000
const REQUEST = /^([A-Z]+) (\S+) HTTP\/1\.[01]\r\n(?:[^]*?\r\n)?host: ?([^\r]+)/i
/** Not what says that the answer is still to come, as `100 Continue` does. */
const ANSWER = /^HTTP\/1\.[01] ([2-5]\d\d)/
/** The status that ends a request, after any interim responses. 101 accepts an upgrade, as to a WebSocket. */
const FINAL_STATUS = /^(?:HTTP\/1\.1 1\d\d.*\r\n(?:.+\r\n)*\r\n)*?HTTP\/1\.[01] (101|[2-5]\d\d)/

const GIVEN_UP = 'given up'

class Request {
  readonly #node: SimulatedNode
  readonly #tell: (outcome: string) => void
  readonly #sinceMs: number
  #isOver = false

  constructor(node: SimulatedNode, what: string) {
    this.#node = node
    this.#tell = node.host.ask(what)
    this.#sinceMs = node.host.process.now()
  }

  /** The first who says how is right. */
  end(how: string): void {
    if (!this.#isOver) this.#tell(`${how} after ${Math.round(this.#node.host.process.now() - this.#sinceMs)} ms`)
    this.#isOver = true
  }
}

/** By process: the requests of `fetch` that have no connection yet, and what they ask for. Bound: those that the service makes. */
const unsent = new WeakMap<SimulatedNode, Map<Request, string>>()

/** What `fetch` is called with, and does. Settles as that does. */
export async function toldFetch(node: SimulatedNode, [to, options]: readonly unknown[], fetched: () => unknown): Promise<unknown> {
  const { url = to, method = 'GET' } = Object(to) as Partial<globalThis.Request>
  // What is no address is refused by `fetch`, and others, such as `data:`, ask nobody.
  if (!/^http:/i.test(String(url)) || !URL.canParse(String(url))) return fetched()
  const { protocol, host, pathname, search } = new URL(String(url))
  const what = `${String((Object(options) as RequestInit).method ?? method).toUpperCase()} ${protocol}//${host}${pathname}${search}`
  const waiting = unsent.get(node) ?? new Map<Request, string>()
  unsent.set(node, waiting)
  const request = new Request(node, what)
  waiting.set(request, what)
  try {
    const response = await fetched() as Response
    request.end(String(response.status))
    return response
  } catch (error) {
    request.end(String((error as { readonly cause?: { readonly code?: unknown } } | undefined)?.cause?.code ?? GIVEN_UP))
    throw error
  } finally {
    waiting.delete(request)
  }
}

export class Requests {
  readonly #node: SimulatedNode
  /** The one that has no answer yet. */
  #request: Request | undefined

  constructor(node: SimulatedNode) {
    this.#node = node
  }

  /** Maybe before the connection is open, and then once more. */
  written(bytes: Uint8Array): void {
    if (this.#request !== undefined) return
    const [, method, path, host] = REQUEST.exec(beginningOf(bytes)) ?? []
    if (method === undefined) return
    const what = `${method} http://${host}${path}`
    const waiting = unsent.get(this.#node)
    const [known] = [...(waiting ?? [])].find(([, asked]) => asked === what) ?? []
    if (known !== undefined) waiting?.delete(known)
    this.#request = known ?? new Request(this.#node, what)
  }

  read(bytes: Uint8Array): void {
    if (this.#request === undefined) return
    const [, status] = FINAL_STATUS.exec(beginningOf(bytes)) ?? []
    if (status !== undefined) this.#end(status)
  }

  /** The connection is over; `why` if that was an error. */
  closed(why: string = GIVEN_UP): void {
    this.#end(why)
  }

  #end(how: string): void {
    this.#request?.end(how)
    this.#request = undefined
  }
}

/** Whether these bytes, which a server sends, are the beginning of an answer. */
export function beginsAnswer(bytes: Uint8Array): boolean {
  return ANSWER.test(beginningOf(bytes))
}

function beginningOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, Math.min(bytes.length, MOST_READ)).toString('latin1')
}
