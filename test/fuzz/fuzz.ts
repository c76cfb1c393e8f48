/**
 * Running members under made-up datagrams. They come in rounds: each has members of its own and one seed for all that happens in it,
 * so a round can be played again up to the datagram at which something went wrong.
 */
import { packetKind } from '../../sim/network/packets.ts'
import { VirtualProcess } from '../../sim/process/process.ts'
import type { Cluster } from '../../src/api/cluster.ts'
import { KINDS } from '../../src/api/layers.ts'
import type { Address, Instance, Life, Message } from '../../src/protocol/types.ts'
import type { BindOptions, Transport, TransportHandlers } from '../../src/runtime/surroundings.ts'
import { WireCodec } from '../../src/wire/codec.ts'
import { clusterTag, isSlice } from '../../src/wire/header.ts'
import { RingKey } from '../../src/wire/cipher.ts'
import { KeyRing } from '../../src/wire/key-ring.ts'
import { DATAGRAM_LIMIT, HEADER_BYTES } from '../../src/wire/limits.ts'
import type { Meter } from '../programs/bench/meter.ts'
import { Town } from '../cluster/virtual-clusters.ts'
import { seeded } from '../protocol/support.ts'
import { Datagrams, Dice, Heard, Ring } from './datagrams.ts'
import { ForgedSlices } from './slices.ts'
import { ForgedStreams } from './streams.ts'

/** Datagrams in a round: members and what they hold are new in the next. */
export const ROUND = 20_000

/** What went wrong, where, and how to see it again. */
export interface Finding {
  readonly seed: number
  /** Which datagram of the round it was, from 1. */
  readonly input: number
  readonly hex: string
  readonly what: string
}

/** What somebody made of a seed: for a look at whether the datagrams get anywhere. */
export interface Tally {
  inputs: number
  accepted: number
  joins: number
  /** Handler calls that forged streams caused. */
  messages: number
  topicMessages: number
  /** Those of both kinds that came in slices. */
  slicedMessages: number
}

const KEY = new Uint8Array(32).fill(7)
const MEMBERS = ['m0', 'm1', 'm2', 'm3']
const OBSERVER = 'm3'

type Receive = TransportHandlers['datagram']

/** A town in which all that is sent is overheard, and that hands datagrams to its members without a network. */
class Arena extends Town {
  /** Key: host. What its process does about a datagram that comes in. */
  readonly receivers = new Map<string, Receive>()
  overheard: (from: string, to: Address, bytes: Uint8Array) => void = () => {}

  override process(host: string): VirtualProcess {
    const process = super.process(host)
    const bind = process.bind.bind(process)
    process.bind = async (options: BindOptions, handlers: TransportHandlers): Promise<Transport> => {
      this.receivers.set(host, handlers.datagram)
      const transport = await bind(options, handlers)
      const send = transport.send.bind(transport)
      transport.send = (to, bytes) => {
        this.overheard(host, to, bytes)
        send(to, bytes)
      }
      return transport
    }
    return process
  }
}

interface Answer {
  readonly to: string
  readonly from: Address
  readonly bytes: Uint8Array
}

/** One round: everything in it follows from its seed. */
class Round {
  readonly #seed: number
  readonly #dice: Dice
  readonly #heard = new Heard()
  readonly #arena: Arena
  readonly #datagrams: Datagrams
  readonly #streams: ForgedStreams
  readonly #slices: ForgedSlices
  /** The rest of a forged stream. */
  readonly #segments: Answer[] = []
  #isForging = false
  readonly #codec: WireCodec
  /** Reads what members send. Forged datagrams must not advance its replay window. */
  readonly #wiretap: WireCodec
  readonly #ring: KeyRing | undefined
  readonly #members = new Map<string, Cluster>()
  /** Pings to nobody are answered, so that made-up members come onto the list. Bound: what one input causes. */
  readonly #answers: Answer[] = []
  /** Datagrams that were sent, to be sent again. */
  readonly #recorded = new Ring<Uint8Array>(16)
  readonly #tally: Tally
  readonly #meter: Meter
  /** How many were delivered. */
  input = 0
  /** The last of them. */
  bytes: Uint8Array = new Uint8Array(0)
  #to = ''
  #from: Address = { host: '', port: 0 }
  /** The CPU time of the process when time passed last: some thirty datagrams ago. */
  #cpuSeconds = 0
  /** How long its receiver took for it, at most: without the time in which other processes had the CPU. */
  seconds = 0

  constructor(seed: number, tally: Tally, meter: Meter) {
    this.#seed = seed
    this.#tally = tally
    this.#meter = meter
    this.#dice = new Dice(seeded(seed))
    this.#arena = new Arena(seed)
    this.#arena.overheard = (host, to, bytes) => this.#overhear(host, to, bytes)
    this.#datagrams = new Datagrams(this.#dice, this.#heard, clusterTag('test'))
    this.#streams = new ForgedStreams(this.#dice)
    this.#slices = new ForgedSlices(this.#dice)
    // In every fourth round the attacker has the members' key.
    const newRing = () => seed % 4 === 3 ? new KeyRing({ cluster: 'test', keys: [new RingKey(KEY)], sealing: 'require', random: seeded(seed) }) : undefined
    this.#ring = newRing()
    this.#wiretap = new WireCodec({ kinds: KINDS, cluster: 'test', ring: newRing() })
    this.#codec = new WireCodec({ kinds: KINDS, cluster: 'test', ring: this.#ring })
  }

  async begin(): Promise<void> {
    for (const name of MEMBERS) await this.#start(name)
    await this.#arena.run(1000)
    for (let round = 0; round < 10; round++) {
      this.#exchangeMessages()
      await this.#arena.run(10)
    }
  }

  /** One more datagram, and some time now and then. */
  async next(): Promise<void> {
    const dice = this.#dice
    this.input++
    if (this.input % 500 === 0) this.#exchangeMessages()
    if (this.#segments.length === 0 && dice.once(20)) this.#forgeStream()
    const segment = this.#segments.shift()
    this.bytes = segment?.bytes ?? (dice.once(20) ? dice.of(this.#recorded.values) : this.#sealed(this.#datagrams.next()))
    this.#tally.inputs++
    this.#read(this.bytes)
    this.#to = segment?.to ?? dice.of(MEMBERS)
    this.#from = segment?.from ?? dice.of(this.#heard.addresses.values)
    this.#isForging = segment !== undefined
    const handled = this.#tally.messages + this.#tally.topicMessages
    const took = this.repeat()
    if (isSlice(this.bytes)) this.#tally.slicedMessages += this.#tally.messages + this.#tally.topicMessages - handled
    this.#isForging = false
    this.seconds = took < SHORT_SECONDS ? took : Math.min(took, this.#meter.cpuSeconds() - this.#cpuSeconds)
    for (const { to, from, bytes } of this.#answers.splice(0)) this.#deliver(to, from, bytes)
    if (dice.once(32)) await this.#arena.run(dice.of([1, 10, 100]))
    else if (this.input % 5000 === 0) await this.#later()
    else return
    this.#cpuSeconds = this.#meter.cpuSeconds()
  }

  /** Delivers the last datagram again. Returns how many seconds that takes. */
  repeat(): number {
    const began = this.#meter.wallSeconds()
    this.#deliver(this.#to, this.#from, this.bytes)
    return this.#meter.wallSeconds() - began
  }

  /** What remains once nobody disturbs the members any more. */
  async end(): Promise<void> {
    await this.#arena.run(60_000)
    for (const nowMs of [0, 60_000, 120_000, 180_000]) this.#codec.forgetOld(nowMs)
    this.#check()
  }

  /** Time passes, somebody uses the members, and those that have ended are started anew. */
  async #later(): Promise<void> {
    const dice = this.#dice
    await this.#arena.run(dice.of([1000, 5000, 30_000]))
    for (const [name, cluster] of this.#members) {
      if (cluster.state === 'closed') await this.#start(name)
      else void cluster.setMetadata({ at: this.input }).catch(() => {})
      const { name: other } = dice.of(this.#heard.lives.values)
      void cluster.probe(other)
      if (dice.once(4) && cluster.state !== 'closed') void cluster.forget(other).catch(() => {})
    }
    this.#check()
  }

  /** Provides frames to mutate, tokens for slices, and open streams and requests for forged ones to hit. */
  #exchangeMessages(): void {
    const data = { input: this.input, list: ['text', 0.5, null, Uint8Array.of(1)] }
    for (const [name, cluster] of this.#members) {
      if (cluster.state !== 'running' || name === OBSERVER) continue
      cluster.send(this.#dice.of(MEMBERS.filter((other) => other !== cluster.self.name)), data)
      void cluster.ask(this.#dice.of(MEMBERS), data).catch(() => {})
      void cluster.ask(this.#dice.of(MEMBERS), new Uint8Array(3000)).catch(() => {})
      for (const method of ['echo', 'hang', 'missing']) void cluster.method(method).call(this.#dice.of(MEMBERS), data, { timeoutMs: 50 }).catch(() => {})
      void cluster.topic('fuzz').publish({ ...data, date: new Date(0) }).catch(() => {})
      cluster.topic('brief').subscribe(() => {})()
    }
  }

  #forgeStream(): void {
    const [to, cluster] = this.#dice.of([...this.#members])
    if (cluster.peers().length === 0) return
    const { name, instance, incarnation, host, port } = this.#dice.of(cluster.peers())
    for (const segment of this.#dice.once(4) ? [this.#streams.nextRun()] : this.#streams.next()) {
      const message: Message = { kind: 'stream', targetInstance: cluster.self.instance as Instance, segment, ack: undefined }
      const bytes = this.#codec.encode({ sender: { name, instance, incarnation } as Life, message, updates: [] })
      const datagrams = bytes.length > DATAGRAM_LIMIT && !this.#dice.once(5) ? this.#slices.cut(to, bytes) : [bytes]
      for (const datagram of datagrams) this.#segments.push({ to, from: { host, port }, bytes: datagram })
    }
  }

  async #start(name: string): Promise<void> {
    const seeds = MEMBERS.filter((other) => other !== name)
    const cluster = this.#arena.make(name, {
      seeds, metadata: { of: name }, observe: name === OBSERVER,
      // What members say to each other takes most of the time, and all of it can be said in fewer packets.
      gossipPerSecond: 5, gossipBurst: 5,
      ...(this.#ring === undefined ? {} : { keys: [KEY] }),
      readMetadata: (raw) => JSON.parse(JSON.stringify(raw)) as unknown,
    })
    this.#members.set(name, cluster)
    cluster.on('join', () => this.#tally.joins++)
    if (name !== OBSERVER) {
      cluster.method('echo').handle((data) => data)
      cluster.method('hang').handle(() => new Promise(() => {}))
    }
    cluster.on('message', ({ data, reply }) => {
      if (this.#isForging) this.#tally.messages++
      reply(data)
    })
    if (name !== OBSERVER) cluster.topic('fuzz').subscribe(() => void (this.#isForging && this.#tally.topicMessages++))
    // Named after a member, so that forged names hit it.
    if (name !== OBSERVER) cluster.lease(MEMBERS[0] as string, { voters: MEMBERS.filter((voter) => voter !== OBSERVER) })
    cluster.on('warning', ({ message }) => void message.length)
    await this.#arena.settled(cluster.start({ joinTimeoutMs: 500 }).catch(() => {}))
  }

  #sealed(plain: Uint8Array): Uint8Array {
    return this.#ring !== undefined && plain.length >= HEADER_BYTES && !this.#dice.once(50) ? this.#ring.seal(plain) : plain
  }

  #deliver(to: string, from: Address, bytes: Uint8Array): void {
    this.#arena.receivers.get(to)?.(from, bytes)
    this.#check()
  }

  /** What a member takes, it also passes on: so it must be possible to write it. */
  #read(bytes: Uint8Array): void {
    const decoded = this.#codec.decode(bytes)
    if (!decoded.ok) return
    this.#tally.accepted++
    for (const update of decoded.packet.updates) this.#codec.encodeUpdate({ ...update, claim: { ...update.claim } })
  }

  /** Every third datagram that members send, as reading them takes longer than all else here. */
  #overhear(host: string, to: Address, bytes: Uint8Array): void {
    if (!this.#dice.once(3)) return
    if (isSlice(bytes)) return this.#recorded.add(new Uint8Array(bytes))
    const decoded = this.#wiretap.decode(bytes)
    // A relay sends the very bytes that the wiretap may have read already.
    if (!decoded.ok && decoded.reason === 'replayed' && /^(?:stream|lease-)/.test(packetKind(bytes) ?? '')) return
    if (!decoded.ok) throw new Error(`${host} sent what nobody reads, for its ${decoded.reason}: ${Buffer.from(bytes).toString('hex')}`)
    const { packet } = decoded
    this.#heard.packet(packet)
    this.#recorded.add(new Uint8Array(bytes))
    const { message } = packet
    if (message.kind === 'stream' && message.segment !== undefined) this.#streams.learn(message.segment)
    if (message.kind === 'stream' && message.ack?.slices !== undefined) this.#slices.learn(host, message.ack.slices.token)
    if (message.kind !== 'ping' || MEMBERS.includes(message.target)) return
    const life: Life = { name: message.target, instance: message.targetInstance, incarnation: packet.sender.incarnation }
    const ack: Message = { kind: 'ack', sequence: message.sequence, relayed: undefined, digest: message.digest }
    this.#answers.push({ to: host, from: to, bytes: this.#codec.encode({ sender: life, message: ack, updates: [] }) })
  }

  #check(): void {
    const [uncaught] = this.#arena.world.uncaughtErrors
    if (this.#arena.world.uncaughtErrors.length > 0) throw uncaught
  }

  finding(what: string): Finding {
    return { seed: this.#seed, input: this.input, hex: Buffer.from(this.bytes).toString('hex'), what }
  }
}

/** Asking for CPU time takes longer than a datagram, so it is done only if one took longer than this. */
const SHORT_SECONDS = 0.001
/** Times the mean of its round. A datagram that takes a member longer is a way to keep it busy. */
const SLOW = 1000
/** A slow datagram is delivered so often, and the least time counts: other work, and the garbage of earlier ones, disturb one of them. */
const REPEATS = 5
/** What four members may hold on to after a round. They remember up to 1024 that are gone, and keep samples of much else. */
const MOST_HELD_BYTES = 32 * 2 ** 20

interface Played {
  readonly round: Round
  readonly finding: Finding | undefined
  /** The finding is memory. */
  readonly holdsMuch: boolean
  /** By datagram: how long its receiver took. */
  readonly seconds: Float64Array
}

/** Plays the first datagrams of a round, and looks at what is left. */
async function play(seed: number, inputs: number, tally: Tally, meter: Meter): Promise<Played> {
  const round = new Round(seed, tally, meter)
  const seconds = new Float64Array(inputs)
  let finding: Finding | undefined
  let holdsMuch = false
  try {
    await round.begin()
    const before = meter.heldBytes()
    while (round.input < inputs) {
      await round.next()
      seconds[round.input - 1] = round.seconds
    }
    await round.end()
    const held = meter.heldBytes() - before
    holdsMuch = held > MOST_HELD_BYTES
    if (holdsMuch) finding = round.finding(`${held} bytes are still held when all is over`)
  } catch (error) {
    finding = round.finding(error instanceof Error ? (error.stack ?? error.message) : String(error))
  }
  return { round, finding, holdsMuch, seconds }
}

async function fuzzRound(seed: number, inputs: number, tally: Tally, meter: Meter): Promise<Finding | undefined> {
  const first = await play(seed, inputs, tally, meter)
  // What else runs in this process may have taken it.
  const { finding, seconds } = first.holdsMuch ? await play(seed, inputs, { ...tally }, meter) : first
  if (finding !== undefined) return finding
  const limit = (SLOW / inputs) * seconds.reduce((sum, took) => sum + took, 0)
  for (const [index, took] of seconds.entries()) {
    if (took < limit) continue
    const again = new Round(seed, { ...tally }, meter)
    await again.begin()
    while (again.input <= index) await again.next()
    const least = Math.min(...Array.from({ length: REPEATS }, () => again.repeat()))
    if (least >= limit) return again.finding(`it takes ${Math.round((least / limit) * SLOW)} times as long as others`)
  }
  return undefined
}

export interface FuzzOptions {
  readonly inputs: number
  /** Of the first round; each further one has the next. */
  readonly seed: number
  readonly meter: Meter
  /** Called after each round. */
  readonly tell?: (tally: Tally) => void
}

/** Stops at the first datagram that does harm. */
export async function fuzz({ inputs, seed, meter, tell }: FuzzOptions): Promise<{ readonly tally: Tally; readonly finding: Finding | undefined }> {
  const tally: Tally = { inputs: 0, accepted: 0, joins: 0, messages: 0, topicMessages: 0, slicedMessages: 0 }
  for (let round = 0; round * ROUND < inputs; round++) {
    const finding = await fuzzRound(seed + round, Math.min(ROUND, inputs - round * ROUND), tally, meter)
    if (finding !== undefined) return { tally, finding }
    tell?.(tally)
  }
  return { tally, finding: undefined }
}

/** For people: what happened, and the command that plays it again. */
export function findingText({ seed, input, hex, what }: Finding): string {
  return `datagram ${input} of seed ${seed}: ${what}\n${hex}\nTo play it again: npm run fuzz -- --seed ${seed} --inputs ${input}`
}
