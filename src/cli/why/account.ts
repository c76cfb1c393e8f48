/** Downloads the evidence that one member holds. */
import { newRing } from '../../cluster/keys.ts'
import type { Evidence, EvidenceReply, EvidenceRequest } from '../../layers/evidence/codec.ts'
import { KINDS } from '../../layers/index.ts'
import { type Address, addressText, type Claim, type Sequence } from '../../protocol/types.ts'
import type { Surroundings, Timer, Transport } from '../../surroundings.ts'
import { WireCodec } from '../../wire/codec.ts'
import type { ListOptions } from '../keys/list-request.ts'
import { newSender } from '../targets.ts'

/** Evidence with its age, since the members' clocks cannot be compared. */
export interface Observation extends Omit<Evidence, 'atMs'> {
  readonly ageMs: number
  /** The member that reported it. */
  readonly seenBy: string
}

export interface Account {
  readonly name: string
  readonly address: string
  readonly instance: string
  readonly observations: readonly Observation[]
}

export interface AccountOptions extends ListOptions {
  readonly surroundings: Surroundings
  /** How long a survey waits for the other members once one has replied. */
  readonly graceMs?: number
}

export type Selection = Pick<EvidenceRequest, 'name' | 'host'>

const RETRY_MS = 150

/** A page holds about 15 items, and the newest come first. */
const MOST_PAGES = 16

/** What the padding's own length field may add. */
const PADDING_RESERVE = 2

export class AccountRequest {
  readonly #member: Claim
  readonly #to: Address
  readonly #selection: Selection
  readonly #options: AccountOptions
  readonly #codec: WireCodec
  readonly #sender = newSender('why')
  /** With times by this machine's clock. A new incident shifts the pages, so an item can arrive twice. Bound: {@link MOST_PAGES}. */
  readonly #items = new Map<string, Evidence>()
  #pages = 0
  #offset = 0
  #sequence = 0
  #transport: Transport | undefined
  #retry: Timer | undefined
  #grace: Timer | undefined
  #settle: () => void = () => {}

  constructor(member: Claim, to: Address, selection: Selection, options: AccountOptions) {
    const { cluster, keys, surroundings } = options
    const ring = newRing({ cluster, keys, sealing: keys.length > 0 ? 'require' : 'accept' }, surroundings)
    this.#member = member
    this.#to = to
    this.#selection = selection
    this.#options = options
    this.#codec = new WireCodec({ cluster, ring, kinds: KINDS })
  }

  /** Whether the member has replied. */
  async run(): Promise<boolean> {
    const { surroundings, patienceMs } = this.#options
    const done = new Promise<void>((resolve) => {
      this.#settle = () => {
        surroundings.handedOver()
        resolve()
      }
    })
    try {
      this.#transport = await surroundings.bind(
        { host: this.#to.host.includes(':') ? '::' : '0.0.0.0', port: 0, unref: false },
        { datagram: (_, bytes) => this.#onDatagram(bytes), trouble: () => this.#settle() },
      )
    } catch {
      return false // this machine lacks that address family
    }
    const timeout = surroundings.timer(patienceMs, this.#settle, { unref: false })
    this.#requestPage()
    await done
    timeout.cancel()
    this.#grace?.cancel()
    this.#retry?.cancel()
    await this.#transport.close()
    return this.#pages > 0
  }

  /** Shortens the wait for a first reply. */
  giveUpUnlessAnswered(withinMs: number): void {
    if (this.#pages > 0) return
    const giveUp = (): void => {
      if (this.#pages === 0) this.#settle()
    }
    this.#grace ??= this.#options.surroundings.timer(withinMs, giveUp, { unref: true })
  }

  /** With ages as of `now`, by this machine's monotonic clock. */
  account(now: number): Account {
    const { name, instance, address } = this.#member
    const observations = Array.from(this.#items.values(), ({ atMs, ...item }) => ({
      ...item,
      ageMs: Math.max(0, Math.round(now - atMs)),
      seenBy: name,
    }))
    return { name, instance, address: addressText(address), observations }
  }

  #requestPage(): void {
    this.#sequence = this.#options.surroundings.randomness('nonce').uint32()
    this.#send()
  }

  /** A reply is no larger than its request, which is therefore padded to the limit. */
  #send(): void {
    const sender = this.#sender
    const bare: EvidenceRequest = {
      kind: 'evidence-request',
      sequence: this.#sequence as Sequence,
      targetInstance: this.#member.instance,
      ...this.#selection,
      offset: this.#offset,
      paddingBytes: 0,
    }
    const message = { ...bare, paddingBytes: this.#codec.roomFor(sender, bare) - PADDING_RESERVE }
    this.#transport?.send(this.#to, this.#codec.encode({ sender, message, updates: [] }))
    this.#retry?.cancel()
    this.#retry = this.#options.surroundings.timer(RETRY_MS, () => this.#send(), { unref: false })
  }

  #onDatagram(bytes: Uint8Array): void {
    const decoded = this.#codec.decode(bytes)
    if (!decoded.ok) return
    const { message } = decoded.packet
    if (message.kind === 'evidence-reply' && message.sequence === this.#sequence) this.#onPage(message)
  }

  #onPage({ items, nowMs, hasMore }: EvidenceReply): void {
    const clockOffset = this.#options.surroundings.now() - nowMs
    for (const item of items) {
      this.#items.set(`${item.cause} ${item.atMs} ${item.name}`, { ...item, atMs: item.atMs + clockOffset })
    }
    this.#offset += items.length
    if (++this.#pages < MOST_PAGES && hasMore) return this.#requestPage()
    this.#sequence = -1
    this.#settle()
  }
}
