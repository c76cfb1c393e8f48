/**
 * `Host.send` and `Host.onMessage` of 0.1: unreliable datagrams between services, independent of membership.
 * A datagram is a CRC-32, which stands in for UDP's checksum, then the sender's name and the message in msgpack.
 */
import { crc32 } from 'node:zlib'
import { encodePlain } from '../../../src/wire/metadata.ts'
import { Reader } from '../../../src/wire/msgpack.ts'
import type { Journal } from '../../kernel/journal.ts'
import { LARGEST_PAYLOAD_BYTES, type VirtualProcess, type VirtualSocket } from '../../process/process.ts'
import type { NodeHost } from '../node.ts'

/** Neither the cluster's default port nor an ephemeral one. */
const PORT = 1
const MAX_MESSAGE_BYTES = 65_000
const CHECKSUM_BYTES = 4

type MessageHandler = (from: string, message: unknown) => void

/** The mailboxes of one simulation. */
export class Mailboxes {
  readonly #journal: Journal
  /** The mailbox of each host's latest process. */
  readonly #byHost = new Map<string, Mailbox>()

  constructor(journal: Journal) {
    this.#journal = journal
  }

  add(host: NodeHost, member: string): Mailbox {
    const mailbox = new Mailbox(host, member)
    this.#byHost.set(host.process.machine.name, mailbox)
    return mailbox
  }

  send(sender: Mailbox, to: string, message: unknown): void {
    const datagram = encodeDatagram(sender.member, message)
    const { machine, network, ended } = sender.process
    if (ended) return
    const recipient = this.#find(sender, to)
    const target = recipient?.process.machine ?? network.named(to)
    if (target === undefined) {
      this.#journal.note('warning', machine.name, 'message lost', `nobody is called ${JSON.stringify(to)}`)
      return
    }
    // A running service without a handler discards the message; its port must not refuse it.
    recipient?.open()
    sender.open()?.send({ host: target.address, port: PORT }, datagram)
  }

  /** Where several members share a name, prefers a running one: the sender, then the host of that name, then any. */
  #find(sender: Mailbox, member: string): Mailbox | undefined {
    const isRunning = (mailbox: Mailbox | undefined): boolean => mailbox?.member === member && !mailbox.process.ended
    const onHost = this.#byHost.get(member)
    const preferred = [sender, onHost].find(isRunning)
    if (preferred !== undefined) return preferred
    const candidates = [...this.#byHost.values()].filter((mailbox) => mailbox.member === member)
    return candidates.find(isRunning) ?? onHost ?? candidates[0]
  }
}

class Mailbox {
  readonly member: string
  readonly process: VirtualProcess
  readonly #host: NodeHost
  /** Bound: as many as the service adds. */
  readonly #handlers: MessageHandler[] = []
  #socket: VirtualSocket | undefined

  constructor(host: NodeHost, member: string) {
    this.member = member
    this.process = host.process
    this.#host = host
  }

  subscribe(handler: MessageHandler): void {
    this.open()
    this.#handlers.push(handler)
  }

  /** Binds on first use, so that other services hold no port. Undefined once the process has ended. */
  open(): VirtualSocket | undefined {
    if (this.process.ended) return undefined
    this.#socket ??= this.process.open('0.0.0.0', PORT, { datagram: (_, bytes) => this.#receive(bytes), trouble() {} })
    return this.#socket
  }

  #receive(bytes: Uint8Array): void {
    const received = decodeDatagram(Buffer.from(bytes))
    if (received === undefined) return
    for (const handler of this.#handlers) this.#host.call(() => handler(...received))
  }
}

function encodeDatagram(from: string, message: unknown): Buffer {
  const datagram = Buffer.concat([Buffer.alloc(CHECKSUM_BYTES), encodeValue(from), encodeValue(message ?? null)])
  datagram.writeUInt32BE(crc32(datagram.subarray(CHECKSUM_BYTES)))
  return datagram
}

function encodeValue(value: unknown): Uint8Array {
  const encoded = encodePlain(value, 'message', MAX_MESSAGE_BYTES)
  if (encoded.ok) return encoded.bytes
  const problem = `${encoded.path} ${encoded.problem}`
  throw encoded.code === 'size' ? new RangeError(problem) : new TypeError(problem)
}

const reader = new Reader(LARGEST_PAYLOAD_BYTES)

/** Undefined if the link corrupted the datagram. */
function decodeDatagram(datagram: Buffer): Parameters<MessageHandler> | undefined {
  const payload = datagram.subarray(CHECKSUM_BYTES)
  if (payload.length === 0 || datagram.readUInt32BE() !== crc32(payload)) return undefined
  reader.load(payload)
  const from = reader.take()
  const message = copyBytes(reader.take())
  return typeof from === 'string' && message !== undefined ? [from, message] : undefined
}

/** Decoded byte arrays are views of the reader's buffer, which the next datagram overwrites. */
function copyBytes(value: unknown): unknown {
  if (value instanceof Uint8Array) return new Uint8Array(value)
  if (Array.isArray(value)) return value.map(copyBytes)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, copyBytes(part)]))
}
