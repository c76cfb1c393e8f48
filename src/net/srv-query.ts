/** One SRV query over UDP (RFC 1035, 4.1). Unlike `dns.Resolver`, it keeps the records of a truncated answer. */
import { randomBytes } from 'node:crypto'
import { createSocket } from 'node:dgram'
import type { SrvRecord } from 'node:dns'
import { isIP } from 'node:net'
import { takeAsIs } from './lookup.ts'
import { closeSocket } from './spare-sockets.ts'

const HEADER_BYTES = 12
const NAME_LIMIT = 255
const TYPE_SRV = 33
const CLASS_IN = 1
const RESPONSE = 0x8000
const TRUNCATED = 0x0200
const RESPONSE_CODE = 0x000f
/** The lowest first byte of a compression pointer. */
const POINTER = 0xc0
/** The header after the ID: recursion desired, one question and one additional record. */
const QUERY_HEADER = [1, 0, 0, 1, 0, 0, 0, 0, 0, 1]
/** Accepts answers of 1,232 bytes (RFC 6891). */
const EDNS_RECORD = [0, 0, 41, 0x04, 0xd0, 0, 0, 0, 0, 0, 0]
/** Node's names for the response codes of an answer without records. */
const FAILURES = ['ENODATA', 'EFORMERR', 'ESERVFAIL', 'ENOTFOUND', 'ENOTIMP', 'EREFUSED']

export class TruncatedError extends Error {
  constructor(server: string) {
    super(`the answer is truncated and TCP to ${server} failed: allow DNS over TCP`)
  }
}

/** `server` is in the form of `dns.getServers()`. Rejects unless there are records. */
export async function querySrvOverUdp(
  server: string,
  name: string,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<readonly SrvRecord[]> {
  const labels = name.split('.').filter((label) => label !== '')
  const encoded = labels.flatMap((label) => [Buffer.byteLength(label), ...Buffer.from(label)])
  const question = Buffer.from([...encoded, 0, 0, TYPE_SRV, 0, CLASS_IN])
  const query = Buffer.from([...randomBytes(2), ...QUERY_HEADER, ...question, ...EDNS_RECORD])
  const questionEnd = HEADER_BYTES + question.length
  const questionOf = (message: Buffer): string => message.toString('latin1', HEADER_BYTES, questionEnd).toLowerCase()
  const isAnswer = (message: Buffer): boolean =>
    questionOf(message) === questionOf(query) &&
    message.readUInt16BE(0) === query.readUInt16BE(0) &&
    (message.readUInt16BE(2) & RESPONSE) !== 0

  const answer = await exchange(server, query, isAnswer, timeoutMs, signal)
  const flags = answer.readUInt16BE(2)
  const records = (flags & RESPONSE_CODE) === 0 ? readRecords(answer, questionEnd) : []
  if (records.length > 0) return records
  if ((flags & TRUNCATED) !== 0) throw new TruncatedError(server)
  throw dnsError(FAILURES[flags & RESPONSE_CODE] ?? 'EBADRESP')
}

async function exchange(
  server: string,
  query: Buffer,
  isAnswer: (message: Buffer) => boolean,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<Buffer> {
  const [, host = server, port = 53] = isIP(server) === 0 ? (/^\[?(.*?)\]?:(\d+)$/.exec(server) ?? []) : []
  const socket = createSocket({ type: host.includes(':') ? 'udp6' : 'udp4', lookup: takeAsIs })
  let expire!: () => void
  let timer: NodeJS.Timeout | undefined
  try {
    return await new Promise((resolve, reject) => {
      expire = () => reject(dnsError('ETIMEOUT'))
      timer = setTimeout(expire, timeoutMs)
      signal.addEventListener('abort', expire)
      socket.on('error', reject)
      socket.on('message', (message) => isAnswer(message) && resolve(message))
      socket.once('connect', () => socket.send(query, (cause) => cause && reject(cause)))
      // Without `exclusive`, the workers of a `node:cluster` would share one socket.
      socket.once('listening', () => socket.connect(Number(port), host))
      socket.bind({ port: 0, exclusive: true })
    })
  } finally {
    clearTimeout(timer)
    signal.removeEventListener('abort', expire)
    closeSocket(socket)
  }
}

/** The SRV records of the answer section, up to the first that is cut off or malformed. */
function readRecords(message: Buffer, start: number): readonly SrvRecord[] {
  const records: SrvRecord[] = []
  try {
    for (let left = message.readUInt16BE(6), offset = start; left > 0; left--) {
      const fields = readName(message, offset).end
      const data = fields + 10
      offset = data + message.readUInt16BE(fields + 8)
      if (message.readUInt16BE(fields) !== TYPE_SRV) continue
      records.push({
        priority: message.readUInt16BE(data),
        weight: message.readUInt16BE(data + 2),
        port: message.readUInt16BE(data + 4),
        name: readName(message, data + 6).name,
      })
    }
  } catch {
    // A server may truncate in the middle of a record.
  }
  return records
}

/** Throws if the name is cut off, or if its pointers form a loop. */
function readName(message: Buffer, start: number): { readonly name: string; readonly end: number } {
  const labels: string[] = []
  let end: number | undefined
  for (let steps = 0, offset = start; steps < NAME_LIMIT; steps++) {
    const length = message.readUInt8(offset)
    if (length === 0) return { name: labels.join('.'), end: end ?? offset + 1 }
    if (length >= POINTER) {
      end ??= offset + 2
      offset = message.readUInt16BE(offset) - (POINTER << 8)
    } else {
      labels.push(message.toString('latin1', offset + 1, offset + 1 + length))
      offset += 1 + length
    }
  }
  throw dnsError('EBADNAME')
}

function dnsError(code: string): Error {
  return Object.assign(new Error(`querySrv ${code}`), { code })
}
