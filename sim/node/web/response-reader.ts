/** Follows the framing of one HTTP/1.1 response (RFC 9112, section 6.3), to tell whether all of it has arrived. */

const LINE_FEED = 0x0a
/** The rest of a longer line says nothing about the framing. */
const MAX_LINE_LENGTH = 256

const STATUS_LINE = /^HTTP\/1\.[01] (\d{3})/
const CONTENT_LENGTH = /^content-length:\s*(\d+)$/i
const CHUNKED = /^transfer-encoding:.*\bchunked$/i

type Phase = 'status' | 'headers' | 'body' | 'chunk-size' | 'chunk' | 'trailers' | 'until-close' | 'complete'

export class ResponseReader {
  readonly #method: string
  #phase: Phase = 'status'
  #line = ''
  #status = 0
  #contentLength: number | undefined
  #isChunked = false
  /** Of the body or the current chunk. */
  #remainingBytes = 0

  /** `method` is that of the request. */
  constructor(method: string) {
    this.#method = method
  }

  /** The final status, once all its headers have arrived. */
  get status(): number | undefined {
    return this.#phase === 'status' || this.#phase === 'headers' ? undefined : this.#status
  }

  get isComplete(): boolean {
    return this.#phase === 'complete'
  }

  /** Returns the bytes that follow the response. */
  read(bytes: Uint8Array): Uint8Array {
    let rest = bytes
    while (rest.length > 0 && !this.isComplete) rest = rest.subarray(this.#consume(rest))
    return rest
  }

  /** The server has closed its side, which is the regular end of a body without a length. */
  end(): void {
    if (this.#phase === 'until-close') this.#phase = 'complete'
  }

  /** Returns the number of bytes that it has used. */
  #consume(bytes: Uint8Array): number {
    if (this.#phase === 'until-close') return bytes.length
    if (this.#phase === 'body' || this.#phase === 'chunk') {
      const count = Math.min(bytes.length, this.#remainingBytes)
      this.#remainingBytes -= count
      if (this.#remainingBytes === 0) this.#phase = this.#phase === 'body' ? 'complete' : 'chunk-size'
      return count
    }
    const end = bytes.indexOf(LINE_FEED)
    const count = end === -1 ? bytes.length : end + 1
    const kept = Math.min(count, MAX_LINE_LENGTH - this.#line.length)
    this.#line += Buffer.from(bytes.buffer, bytes.byteOffset, kept).toString('latin1')
    if (end !== -1) {
      this.#phase = this.#phaseAfter(this.#line.trimEnd())
      this.#line = ''
    }
    return count
  }

  #phaseAfter(line: string): Phase {
    if (this.#phase === 'status') return this.#readStatus(line)
    if (this.#phase === 'headers') return line === '' ? this.#beginBody() : this.#readHeader(line)
    if (this.#phase === 'chunk-size') return this.#beginChunk(line)
    return line === '' ? 'complete' : 'trailers'
  }

  #readStatus(line: string): Phase {
    const [, status] = STATUS_LINE.exec(line) ?? []
    if (status === undefined) return 'status'
    this.#status = Number(status)
    // An interim response, such as `100 Continue`, is skipped. 101 accepts an upgrade, and is final.
    return this.#status < 200 && this.#status !== 101 ? 'status' : 'headers'
  }

  #readHeader(line: string): Phase {
    const [, length] = CONTENT_LENGTH.exec(line) ?? []
    if (length !== undefined) this.#contentLength = Number(length)
    this.#isChunked ||= CHUNKED.test(line)
    return 'headers'
  }

  #beginBody(): Phase {
    const isTunnel = this.#status === 101 || (this.#method === 'CONNECT' && this.#status < 300)
    if (isTunnel || this.#method === 'HEAD' || this.#status === 204 || this.#status === 304) return 'complete'
    if (this.#isChunked) return 'chunk-size'
    if (this.#contentLength === undefined) return 'until-close'
    this.#remainingBytes = this.#contentLength
    return this.#remainingBytes === 0 ? 'complete' : 'body'
  }

  #beginChunk(line: string): Phase {
    this.#remainingBytes = parseInt(line, 16)
    if (this.#remainingBytes === 0) return 'trailers'
    // The line break that ends a chunk has no size.
    return this.#remainingBytes > 0 ? 'chunk' : 'chunk-size'
  }
}
