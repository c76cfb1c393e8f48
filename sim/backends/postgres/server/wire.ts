/** Postgres's protocol. A message is a type byte, a length that counts itself, and a body. Strings end with a zero byte. */
import { ERRORS, SqlError, type SqlProblem } from './errors.ts'

export interface Message {
  readonly type: string
  readonly body: Buffer
}

export const CLIENT = {
  bind: 'B',
  close: 'C',
  copyData: 'd',
  copyDone: 'c',
  copyFail: 'f',
  describe: 'D',
  execute: 'E',
  flush: 'H',
  parse: 'P',
  query: 'Q',
  sync: 'S',
  terminate: 'X',
} as const

export const SERVER = {
  complete: 'C',
  empty: 'I',
  error: 'E',
  key: 'K',
  notification: 'A',
  parsed: '1',
  ready: 'Z',
  row: 'D',
  setting: 'S',
  suspended: 's',
} as const

export const STATUS = { idle: 'I', inTransaction: 'T', failed: 'E' } as const

/** A connection's first messages have no type byte. Their body starts with a {@link REQUEST}. */
export const UNTYPED = ''
export const REQUEST = { startup: 196_608, cancel: 80_877_102, tls: 80_877_103 } as const

const LENGTH_BYTES = 4
/** A server's bounds. */
const MAX_UNTYPED_BYTES = 10_000
const MAX_BYTES = 0x3fff_ffff
const CLIENT_TYPES: ReadonlySet<string> = new Set(Object.values(CLIENT))

export function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeInt32BE(value)
  return bytes
}

export function messageOf(type: string, ...parts: readonly (string | Buffer)[]): Message {
  return { type, body: Buffer.concat(parts.map((part) => (typeof part === 'string' ? Buffer.from(part) : part))) }
}

export function queryMessage(sql: string): Message {
  return messageOf(CLIENT.query, `${sql}\0`)
}

export function fatalMessage({ code, message }: SqlProblem): Message {
  return messageOf(SERVER.error, `SFATAL\0VFATAL\0C${code}\0M${message}\0\0`)
}

export function encode(messages: readonly Message[]): Buffer {
  return Buffer.concat(
    messages.flatMap(({ type, body }) => [Buffer.from(type), int32(LENGTH_BYTES + body.length), body]),
  )
}

export function decodeReplies(bytes: Buffer): Message[] {
  const messages: Message[] = []
  for (let start = 0; start < bytes.length;) {
    const end = start + 1 + bytes.readInt32BE(start + 1)
    messages.push({
      type: bytes.toString('latin1', start, start + 1),
      body: bytes.subarray(start + 1 + LENGTH_BYTES, end),
    })
    start = end
  }
  return messages
}

/** Decodes the stream of one client. */
export class RequestReader {
  /** Bound: one message and one chunk. */
  #chunks: Buffer[] = []
  #missingBytes = 0
  #typeBytes = 0

  /** Returns the messages that the chunk completes. Throws an {@link SqlError} for another protocol. */
  read(chunk: Buffer): Message[] {
    this.#chunks.push(chunk)
    this.#missingBytes -= chunk.length
    if (this.#missingBytes > 0) return []
    const messages: Message[] = []
    let rest = Buffer.concat(this.#chunks)
    while (rest.length >= this.#typeBytes + LENGTH_BYTES) {
      const [type, length] = [rest.toString('latin1', 0, this.#typeBytes), rest.readInt32BE(this.#typeBytes)]
      if (!isValid(type, length)) throw new SqlError(ERRORS.protocol)
      const end = this.#typeBytes + length
      this.#missingBytes = end - rest.length
      if (this.#missingBytes > 0) break
      const body = rest.subarray(this.#typeBytes + LENGTH_BYTES, end)
      messages.push({ type, body })
      rest = rest.subarray(end)
      if (type === UNTYPED && body.readInt32BE() === REQUEST.startup) this.#typeBytes = 1
    }
    this.#chunks = [rest]
    return messages
  }
}

function isValid(type: string, length: number): boolean {
  if (type === UNTYPED) return length >= 2 * LENGTH_BYTES && length <= MAX_UNTYPED_BYTES
  return CLIENT_TYPES.has(type) && length >= LENGTH_BYTES && length <= MAX_BYTES
}

export function stringAt(body: Buffer, offset: number = 0): string {
  return body.toString('utf8', offset, body.indexOf(0, offset))
}

export function afterString(body: Buffer, offset: number = 0): number {
  return body.indexOf(0, offset) + 1
}

/** The columns of a row, or the parameters of a Bind. It stops where a damaged message ends. */
export function valuesAt(body: Buffer, offset: number = 0): (Buffer | null)[] {
  const values: (Buffer | null)[] = []
  for (let at = offset + 2; at + LENGTH_BYTES <= body.length && values.length < body.readUInt16BE(offset);) {
    const [start, length] = [at + LENGTH_BYTES, body.readInt32BE(at)]
    at = start + Math.max(0, length)
    values.push(length < 0 ? null : body.subarray(start, at))
  }
  return values
}

export function parametersOf(bind: Buffer): (Buffer | null)[] {
  const formats = afterString(bind, afterString(bind))
  return formats + 2 > bind.length ? [] : valuesAt(bind, formats + 2 + 2 * bind.readUInt16BE(formats))
}

export function problemOf({ body }: Message): SqlProblem {
  const fields = new Map(
    body
      .toString()
      .split('\0')
      .map((field) => [field[0], field.slice(1)]),
  )
  return { code: fields.get('C') ?? '', message: fields.get('M') ?? '' }
}

export function errorIn(replies: readonly Message[]): SqlProblem | undefined {
  const error = replies.find(({ type }) => type === SERVER.error)
  return error && problemOf(error)
}

/** One of {@link STATUS}, if the replies end an exchange. */
export function statusIn(replies: readonly Message[]): string | undefined {
  return replies.findLast(({ type }) => type === SERVER.ready)?.body.toString()
}

export interface Login {
  readonly user: string
  readonly database: string
  /** By lower-case name. */
  readonly settings: Readonly<Record<string, string>>
}

/** A startup message has pairs of strings, and `options` holds more of them as `-c name=value` or `--name=value`. */
export function loginOf(startup: Buffer): Login {
  const fields = pairsIn(startup.toString('utf8', LENGTH_BYTES), /([^\0]+)\0([^\0]*)\0/g)
  const { user = 'postgres', database, options = '', ...named } = Object.fromEntries(fields)
  const flags = pairsIn(options, /(?:-c\s*|--)([\w.-]+)=((?:\\.|\S)*)/g)
  const unescaped = flags.map(([name, value]) => [name.replaceAll('-', '_'), value.replace(/\\(.)/g, '$1')] as const)
  return { user, database: database || user, settings: { ...Object.fromEntries(unescaped), ...named } }
}

function pairsIn(text: string, pattern: RegExp): (readonly [string, string])[] {
  return [...text.matchAll(pattern)].map(([, name = '', value = '']) => [name.toLowerCase(), value])
}
