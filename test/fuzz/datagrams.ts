/**
 * Datagrams as somebody makes them up who knows the format and listens: a header, a body by the table of its kind, updates. What goes in
 * is drawn from what members have said lately ({@link Heard}), so that much of it hits. Then something is wrong with some of them:
 * a field holds another value, a length lies, bytes are changed or missing.
 *
 * All comes from one stream of random numbers, so a seed is a whole attack.
 */
import { KINDS } from '../../src/api/layers.ts'
import type { Random } from '../../src/protocol/tools/random.ts'
import type { Address, Life, MessageKind, Packet } from '../../src/protocol/types.ts'
import { putUint16, writeId } from '../../src/wire/bytes.ts'
import { writeChecksum, writeHeader } from '../../src/wire/header.ts'
import { DATAGRAM_LIMIT, HEADER_BYTES } from '../../src/wire/limits.ts'

/** Draws from one stream. */
export class Dice {
  readonly #random: Random

  constructor(random: Random) {
    this.#random = random
  }

  below(end: number): number {
    return this.#random.uint32() % end
  }

  /** True once in so many times. */
  once(inTimes: number): boolean {
    return this.below(inTimes) === 0
  }

  of<Value>(values: readonly Value[]): Value {
    return values[this.below(values.length)] as Value
  }
}

/** Values heard lately, the latest in place of the oldest. */
export class Ring<Value> {
  readonly values: Value[]
  readonly #most: number
  #next = 0

  constructor(most: number, ...first: readonly Value[]) {
    this.#most = most
    this.values = [...first]
  }

  add(value: Value): void {
    this.values[this.#next] = value
    this.#next = (this.#next + 1) % this.#most
  }
}

const ZEROS = '0'.repeat(16)
const NOBODY: Life = { name: 'nobody', instance: ZEROS as Life['instance'], incarnation: 0 as Life['incarnation'] }

/** What an eavesdropper knows. Bound: the rings. */
export class Heard {
  readonly lives: Ring<Life> = new Ring<Life>(24, NOBODY)
  readonly addresses: Ring<Address> = new Ring<Address>(24, { host: '192.0.2.1', port: 7390 })
  readonly sequences: Ring<number> = new Ring(8, 0)
  readonly nonces: Ring<string> = new Ring(8, ZEROS)
  readonly cookies: Ring<Uint8Array> = new Ring(8, new Uint8Array(16))
  readonly sums: Ring<number> = new Ring(8, 0)

  packet({ sender, message, updates }: Packet): void {
    this.lives.add(sender)
    if ('sequence' in message) this.sequences.add(message.sequence)
    if (message.kind === 'broadcast') for (const { number } of message.items) this.sequences.add(number)
    if ('nonce' in message) this.nonces.add(message.nonce)
    if ('round' in message) this.sequences.add(message.round)
    if ('fingerprint' in message) this.nonces.add(message.fingerprint)
    if ('cookie' in message) this.cookies.add(message.cookie)
    if ('digest' in message) this.sums.add(message.digest.sum)
    for (const { claim } of updates) {
      this.lives.add(claim)
      this.addresses.add(claim.address)
    }
  }
}

/** What a field holds. */
type Part =
  | 'name' | 'cursor' | 'instance' | 'incarnation' | 'sequence' | 'nonce' | 'cookie' | 'sum' | 'count' | 'quiet' | 'host' | 'port' | 'small' | 'flag' | 'padding'
  | 'life' | 'wanted' | 'given' | 'said' | 'broadcasts' | 'ranges' | 'segment' | 'stream-ack' | 'chunk' | 'bitmap' | 'pull' | 'instances' | 'repair' | 'author'

/** Behind the sender's name. The last two of each are left out now and then: many kinds end with an address that may be missing. */
const BODIES: Readonly<Record<MessageKind, readonly Part[]>> = {
  ping: ['sequence', 'name', 'instance', 'sum', 'count', 'quiet'],
  ack: ['sequence', 'life', 'sum', 'count', 'quiet', 'host', 'port'],
  'ping-req': ['sequence', 'name', 'instance', 'host', 'port'],
  nack: ['sequence'],
  'not-me': ['sequence'],
  gossip: ['name'],
  hello: ['nonce', 'small', 'padding', 'host', 'port'],
  challenge: ['nonce', 'cookie', 'sum', 'count', 'quiet', 'host', 'port'],
  want: ['nonce', 'cookie', 'cursor', 'small'],
  page: ['nonce', 'cursor', 'cursor', 'flag'],
  compare: ['nonce', 'cookie', 'wanted', 'small'],
  compared: ['nonce', 'given'],
  broadcast: ['instance', 'flag', 'broadcasts', 'repair'],
  heard: ['flag', 'quiet', 'instance', 'instance', 'ranges', 'padding', 'pull'],
  stream: ['instance', 'segment', 'stream-ack'],
  'lease-request': ['instance', 'name', 'sequence', 'small', 'incarnation', 'nonce'],
  'lease-reply': ['instance', 'name', 'sequence', 'small', 'incarnation', 'quiet'],
  'lease-vacancy': ['instance', 'name'],
  'tasks-part': ['instance', 'cursor', 'small', 'sequence', 'small', 'small', 'said'],
  'tasks-ack': ['instance', 'cursor', 'small', 'sequence', 'small', 'small', 'instances'],
  'evidence-request': ['sequence', 'instance', 'cursor', 'host', 'small', 'padding'],
  'evidence-reply': ['sequence', 'incarnation', 'flag', 'instances'],
}

const EDGES = [
  0, 1, 0x7f, 0x80, 0xff, 0x100, 0xffff, 0x1_0000, 0x7fff_ffff, 0xffff_ffff, 2 ** 32, 2 ** 48 - 1, 2 ** 48, 2 ** 53 - 1, 2 ** 53,
  -1, -33, 0.5, -0, Number.NaN, Infinity,
]
const TEXTS = [
  '', ' ', 'a', 'm0', '__proto__', 'constructor', 'a\0', '\u001b[2J', 'e\u0301', '\u202e', '\ufeffa', '🙂', 'n'.repeat(96), 'n'.repeat(97),
  '10.0.0.1', '::1', '::ffff:10.0.0.1', 'ff02::1', '0.0.0.0', '255.255.255.255',
]
const HOSTS = ['10.0.0.1', '10.0.0.2', '127.0.0.1', '192.0.2.7', '2001:db8::1', '::1', '224.0.0.1', '1.1.1.1']
/** Lead bytes of msgpack: containers that promise much, extensions, the one that is never used. */
const LEADS = [
  0x80, 0x8f, 0x90, 0x9f, 0xa1, 0xbf, 0xc0, 0xc1, 0xc2, 0xc4, 0xc5, 0xc6, 0xc7, 0xca, 0xcb, 0xcf, 0xd3, 0xd4, 0xd6, 0xd9, 0xda, 0xdb, 0xdc, 0xdd, 0xde, 0xdf, 0xff,
]

export class Datagrams {
  readonly #dice: Dice
  readonly #heard: Heard
  readonly #tag: number
  /** Longer than any datagram may be, so that some are too long. */
  readonly #bytes = new Uint8Array(DATAGRAM_LIMIT + 200)
  readonly #encoder = new TextEncoder()
  /** The text that is written at present: none is longer. */
  readonly #text8 = new Uint8Array(400)
  readonly #double = new Float64Array(1)
  readonly #doubleBytes = new Uint8Array(this.#double.buffer)
  #at = 0
  /** Once in so many fields something else stands; 0 for never. */
  #wrongOnceIn = 0

  constructor(dice: Dice, heard: Heard, tag: number) {
    this.#dice = dice
    this.#heard = heard
    this.#tag = tag
  }

  /** The next one, in memory of its own. */
  next(): Uint8Array {
    const dice = this.#dice
    this.#wrongOnceIn = dice.of([0, 0, 0, 4, 20, 60])
    const kind = dice.of(KINDS.names)
    const sender = dice.of(this.#heard.lives.values)
    this.#at = HEADER_BYTES
    this.#body(kind, sender.name)
    const count = dice.of([0, 0, 1, 1, 2, 5, 30])
    for (let each = 0; each < count && this.#at < 1000; each++) this.#update()
    const bytes = this.#bytes.slice(0, this.#at)
    writeHeader(bytes, dice.once(200) ? dice.below(256) : KINDS.numberOf(kind), this.#tag, sender)
    return this.#damaged(bytes)
  }

  /** Most damage is under a good checksum: nothing else gets far. */
  #damaged(good: Uint8Array): Uint8Array {
    const dice = this.#dice
    let bytes = good
    if (dice.once(5)) for (let changes = dice.below(4); changes >= 0; changes--) bytes[dice.below(bytes.length)] = dice.once(2) ? dice.of(LEADS) : dice.below(256)
    if (dice.once(20)) bytes = bytes.slice(0, dice.below(bytes.length))
    if (bytes.length >= HEADER_BYTES && !dice.once(100)) {
      bytes.fill(0, HEADER_BYTES - 4, HEADER_BYTES)
      writeChecksum(bytes)
    }
    return bytes
  }

  #body(kind: MessageKind, sender: string): void {
    const dice = this.#dice
    const parts = BODIES[kind]
    const left = dice.once(3) && parts.length > 2 ? 2 : 0
    const count = parts.length - left
    this.#byte(0x90 + 1 + count + (this.#isWrong() ? dice.of([-1, 1, 5]) : 0))
    this.#text(sender)
    for (const part of parts.slice(0, count)) this.#part(part)
  }

  /** Two lengths, eight fields, and perhaps a tail. */
  #update(): void {
    const dice = this.#dice
    const start = this.#at
    this.#at += 4
    const life = dice.of(this.#heard.lives.values)
    const state = dice.of([0, 0, 0, 1, 2, 3])
    const isShown = state < 2
    this.#byte(this.#isWrong() ? dice.of(LEADS) : 0x98)
    this.#either(() => this.#number(state))
    this.#either(() => this.#text(dice.once(4) ? this.#newName() : life.name))
    this.#either(() => this.#id(life.instance))
    this.#either(() => this.#number(life.incarnation + dice.of([0, 0, 1, 2, 1000, 1e9])))
    const address = dice.of(this.#heard.addresses.values)
    this.#either(() => this.#text(dice.once(4) ? dice.of(HOSTS) : address.host))
    this.#either(() => this.#number(address.port))
    this.#either(() => (isShown ? this.#metadata() : this.#byte(0xc0)))
    this.#either(() => (state === 1 ? this.#accuser() : this.#byte(0xc0)))
    const known = this.#at - start - 4
    if (isShown && !dice.once(20)) {
      this.#byte(0x92)
      this.#either(() => this.#number(dice.of([0, 1, 1000])))
      this.#either(() => this.#number(0x200))
    } else if (dice.once(4)) {
      this.#byte(0x91)
      this.#either(() => this.#number(dice.of([1, 1000, life.incarnation])))
    } else if (dice.once(8)) for (let each = dice.below(90); each > 0; each--) this.#byte(dice.below(256))
    const tail = this.#at - start - 4 - known
    if (this.#at > this.#bytes.length) return
    putUint16(this.#bytes, start, known + (this.#isWrong() ? dice.below(40) - 20 : 0) & 0xffff)
    putUint16(this.#bytes, start + 2, this.#isWrong() ? dice.below(0x1_0000) : tail)
  }

  #accuser(): void {
    const accuser = this.#dice.of(this.#heard.lives.values).name
    if (this.#dice.once(2)) return this.#text(accuser)
    this.#byte(0x92)
    this.#text(accuser)
    this.#number(this.#dice.below(3))
  }

  /** Any value, or many small ones, or bytes that are none, within a byte string. */
  #metadata(): void {
    const dice = this.#dice
    this.#byte(0xc5)
    const start = this.#at
    this.#at += 2
    if (dice.once(8)) {
      const [count, lead] = [dice.below(510), dice.of(LEADS)]
      this.#byte(0xdc)
      this.#byte(count >> 8)
      this.#byte(count & 0xff)
      for (let each = 0; each < count; each++) this.#byte(lead)
    } else this.#anything(4)
    const length = this.#at - start - 2
    if (this.#at <= this.#bytes.length) putUint16(this.#bytes, start, length)
  }

  #newName(): string {
    return this.#dice.once(8) ? this.#dice.of(TEXTS) : `x${this.#dice.below(400)}`
  }

  /** What belongs there, or once in a while anything. */
  #either(write: () => void): void {
    if (this.#isWrong()) this.#anything(3)
    else write()
  }

  #isWrong(): boolean {
    return this.#wrongOnceIn > 0 && this.#dice.once(this.#wrongOnceIn)
  }

  #part(part: Part): void {
    this.#either(() => this.#good(part))
  }

  #good(part: Part): void {
    const [dice, heard] = [this.#dice, this.#heard]
    switch (part) {
      case 'name':
        return this.#text(dice.of(heard.lives.values).name)
      case 'cursor':
        return this.#text(dice.once(2) ? '' : dice.of(heard.lives.values).name)
      case 'instance':
        return this.#id(dice.of(heard.lives.values).instance)
      case 'incarnation':
        return this.#number(dice.of(heard.lives.values).incarnation)
      case 'sequence':
        return this.#number(dice.of(heard.sequences.values))
      case 'nonce':
        return this.#id(dice.of(heard.nonces.values))
      case 'cookie':
        return this.#binary(dice.of(heard.cookies.values))
      case 'sum':
        return this.#number(dice.of(heard.sums.values))
      case 'count':
        return this.#number(dice.below(10))
      case 'quiet':
        return this.#number(dice.of([0, 500, 60_000]))
      case 'host':
        return this.#text(dice.of(heard.addresses.values).host)
      case 'port':
        return this.#number(dice.of(heard.addresses.values).port)
      case 'small':
        return this.#number(dice.below(33))
      case 'flag':
        return this.#byte(dice.of([0xc2, 0xc3]))
      case 'padding':
        return this.#binary(new Uint8Array(dice.of([170, 180, 200])))
      case 'life':
        if (dice.once(2)) return this.#byte(0xc0)
        this.#byte(0x93)
        for (const field of ['name', 'instance', 'incarnation'] as const) this.#part(field)
        return
      case 'said':
        return this.#metadata()
      case 'broadcasts':
        return this.#some(3, () => {
          this.#byte(0x96)
          for (const field of ['name', 'instance', 'sequence', 'quiet', 'flag', 'said'] as const) this.#part(field)
        })
      case 'ranges':
        return this.#some(4, () => {
          this.#byte(0x93)
          for (const field of ['instance', 'small', 'sequence'] as const) this.#part(field)
        })
      case 'segment':
        return this.#optional(['small', 'small', 'sequence', 'flag', 'chunk'])
      case 'stream-ack':
        return this.#optional(['small', 'small', 'bitmap', 'small', 'quiet', 'small'])
      case 'pull':
        return this.#optional(['small', 'quiet', 'instances'])
      case 'instances':
        return this.#some(3, () => this.#part('instance'))
      case 'repair':
        return this.#optional(['author', 'flag'])
      case 'author': {
        const start = this.#at
        this.#update()
        const update = this.#bytes.slice(start, this.#at)
        this.#at = start
        return this.#binary(update)
      }
      case 'chunk':
        return this.#binary(Uint8Array.of(dice.below(6) << 3, 2, dice.below(8), dice.of(LEADS)))
      case 'bitmap':
        return this.#binary(new Uint8Array(dice.of([0, 1, 32])).fill(dice.below(256)))
      case 'wanted':
      case 'given':
        return this.#lists(part)
      default:
        part satisfies never
    }
  }

  #optional(parts: readonly Part[]): void {
    if (this.#dice.once(3)) return this.#byte(0xc0)
    this.#byte(0x90 + parts.length)
    for (const part of parts) this.#part(part)
  }

  /** An array of at most so many. */
  #some(most: number, write: () => void): void {
    const count = this.#dice.below(most + 1)
    this.#byte(0x90 + count)
    for (let each = 0; each < count && this.#at < 1000; each++) write()
  }

  /** The arrays with which lists are compared: what, bits, and sequences of numbers. */
  #lists(part: 'wanted' | 'given'): void {
    const dice = this.#dice
    const [what, bits] = [dice.below(3), dice.below(17)]
    const numbers = (width: number): void => this.#binary(Uint8Array.from({ length: width * dice.of([0, 1, 2, 30, 100]) }, () => dice.below(256)))
    this.#byte(0x94)
    this.#number(what)
    if (what === 2) {
      numbers(4)
      this.#byte(0xc0)
    } else {
      this.#number(bits)
      if (what === 0) this.#number(dice.below(1 << bits))
      else this.#binary(new Uint8Array(2 * dice.of([0, 1, 50])))
    }
    if (part === 'given') numbers(dice.of([4, 8]))
    else this.#byte(0xc0)
  }

  /** A value of any type, nested so deep at most, and now and then no value at all. */
  #anything(depth: number): void {
    const dice = this.#dice
    const count = dice.below(5)
    switch (dice.below(depth > 0 ? 9 : 6)) {
      case 0:
        return this.#number(dice.of(EDGES))
      case 1:
        return this.#text(dice.of(TEXTS))
      case 2:
        return this.#binary(new Uint8Array(dice.of([0, 7, 8, 9, 16, 100])))
      case 3:
        return this.#byte(dice.of([0xc0, 0xc2, 0xc3]))
      case 4:
        return this.#byte(dice.of(LEADS))
      case 5:
        return this.#number(dice.below(0x1_0000))
      case 6:
        this.#byte(0x90 + count)
        for (let each = 0; each < count; each++) this.#anything(depth - 1)
        return
      default:
        this.#byte(0x80 + count)
        for (let each = 0; each < count; each++) {
          this.#text(dice.once(3) ? dice.of(TEXTS) : `k${each}`)
          this.#anything(depth - 1)
        }
    }
  }

  /** Writes past the end are lost: the datagram is then as long as it can be. */
  #byte(value: number): void {
    if (this.#at < this.#bytes.length) this.#bytes[this.#at++] = value
  }

  #put(bytes: Uint8Array): void {
    for (const byte of bytes) this.#byte(byte)
  }

  #text(text: string): void {
    const length = this.#encoder.encodeInto(text, this.#text8).written
    if (length < 32) this.#byte(0xa0 + length)
    else {
      this.#byte(0xd9)
      this.#byte(length)
    }
    for (let each = 0; each < length; each++) this.#byte(this.#text8[each] as number)
  }

  #binary(bytes: Uint8Array): void {
    this.#byte(0xc5)
    this.#byte(bytes.length >> 8)
    this.#byte(bytes.length & 0xff)
    this.#put(bytes)
  }

  #id(digits: string): void {
    const bytes = new Uint8Array(8)
    writeId(bytes, 0, digits)
    this.#byte(0xc4)
    this.#byte(8)
    this.#put(bytes)
  }

  /** Whole numbers of 32 bits in one of their forms, all others as doubles. */
  #number(value: number): void {
    if (value >>> 0 !== value || Object.is(value, -0) || this.#dice.once(20)) {
      this.#byte(0xcb)
      this.#double[0] = value
      for (let each = 7; each >= 0; each--) this.#byte(this.#doubleBytes[each] as number) // the machine is little-endian
      return
    }
    if (value < 0x80) return this.#byte(value)
    this.#byte(0xce)
    for (let shift = 24; shift >= 0; shift -= 8) this.#byte((value >>> shift) & 0xff)
  }
}
