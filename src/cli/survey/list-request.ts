/**
 * Downloads one member's list as it is. An observer would not do: it encrypts with one key only, which that member may not
 * hold yet, and it omits a seed whose advertised address it has not validated.
 */
import { randomBytes } from 'node:crypto'
import { newRing } from '../../cluster/keys.ts'
import { realSurroundings } from '../../net/surroundings.ts'
import { ListClient } from '../../protocol/lists/list-client.ts'
import { profileSettings } from '../../protocol/settings/settings.ts'
import type { Address, Claim, Instant, Life, Message, Nonce } from '../../protocol/types.ts'
import type { Surroundings } from '../../surroundings.ts'
import { WireCodec } from '../../wire/codec.ts'
import { parseKeyReport } from '../../wire/key-report.ts'
import type { RingKey } from '../../wire/key-ring.ts'
import { newSender } from '../targets.ts'
import { Exchange } from './exchange.ts'

export interface ListOptions {
  readonly cluster: string
  readonly keys: readonly RingKey[]
  readonly patienceMs: number
  /** Makes no attempt with another key or without one, which a member would record as a wrong key. */
  readonly onlyActiveKey?: boolean
  /** Default: the real ones. */
  readonly surroundings?: Surroundings
}

/** `vacant`: nothing listens on that port. */
export type ListResult = readonly Claim[] | 'vacant' | 'silent'

/** One way to encrypt the handshake. */
interface Attempt {
  readonly codec: WireCodec
  readonly nonce: Nonce
  readonly isEncrypted: boolean
}

/** Each retry adds one attempt, because a member warns about every kind of datagram that it cannot read. */
const RETRY_MS = 500

export class ListRequest {
  readonly to: Address
  /** The name of the member that has replied. */
  responder: string | undefined
  readonly #surroundings: Surroundings
  readonly #sender: Life = newSender('keys')
  readonly #patienceMs: number
  readonly #attempts: readonly Attempt[]
  readonly #exchange: Exchange
  #isShortened = false
  #round = 0
  #download: { readonly attempt: Attempt; readonly client: ListClient } | undefined
  #result: ListResult | undefined

  constructor(to: Address, { cluster, keys, patienceMs, onlyActiveKey, surroundings }: ListOptions) {
    this.#surroundings = surroundings ?? realSurroundings()
    this.to = to
    this.#patienceMs = patienceMs
    this.#exchange = new Exchange(to, this.#surroundings)
    const orders = keys.map((active) => [active, ...keys.filter((key) => key !== active)])
    // Plaintext comes last, for a cluster that is still enabling encryption.
    this.#attempts = (onlyActiveKey ? [keys] : [...orders, []]).map((ordered) => {
      const isEncrypted = ordered.length > 0
      const ring = newRing({ cluster, keys: ordered, sealing: isEncrypted ? 'require' : 'accept' }, this.#surroundings)
      return { codec: new WireCodec({ cluster, ring }), nonce: randomBytes(8).toString('hex') as Nonce, isEncrypted }
    })
  }

  async run(): Promise<ListResult> {
    const begin = (): void => {
      this.#exchange.after('timeout', this.#patienceMs, () => this.#settle('silent'))
      this.#retry()
    }
    await this.#exchange.run(begin, (bytes) => this.#onDatagram(bytes))
    return this.#result ?? 'silent'
  }

  /** Shortens the wait for a first reply. */
  giveUpUnlessAnswered(withinMs: number): void {
    if (this.#isShortened) return
    this.#isShortened = true
    this.#exchange.after('shortened', withinMs, () => {
      if (this.#download === undefined) this.#settle('silent')
    })
  }

  #retry(): void {
    this.#advance()
    const waitMs = Math.min(RETRY_MS, this.#patienceMs / (this.#attempts.length + 1))
    this.#exchange.after('retry', waitMs, () => this.#retry())
  }

  #settle(result: ListResult): void {
    this.#result ??= result
    this.#exchange.end()
  }

  #advance(): void {
    if (this.#download === undefined) return this.#sendHellos()
    const { attempt, client } = this.#download
    if (client.done) {
      const claims = client.findings.updates.map(({ claim }) => claim)
      return this.#settle(attempt.isEncrypted || claims.some(sendsPlaintext) ? claims : 'silent')
    }
    const want = client.next(this.#surroundings.now() as Instant)
    if (want === 'given-up') this.#settle('silent')
    else if (want !== undefined) this.#exchange.send(this.#encode(attempt, want))
  }

  #sendHellos(): void {
    for (const [index, attempt] of this.#attempts.slice(0, ++this.#round).entries()) {
      const hello = this.#encode(attempt, { kind: 'hello', nonce: attempt.nonce, purpose: 'observe' })
      this.#exchange.send(hello)
      if (index === 0 && this.#round > 1) this.#exchange.sendConnected(hello, () => this.#settle('vacant'))
    }
  }

  #encode({ codec }: Attempt, message: Message): Uint8Array {
    return codec.encode({ sender: this.#sender, message, updates: [] })
  }

  #onDatagram(bytes: Uint8Array): void {
    const now = this.#surroundings.now() as Instant
    for (const attempt of this.#download === undefined ? this.#attempts : [this.#download.attempt]) {
      const decoded = attempt.codec.decode(bytes)
      if (!decoded.ok) continue
      const { sender, message, updates } = decoded.packet
      if (message.kind === 'challenge' && message.nonce === attempt.nonce) {
        const partner = { address: this.to, nonce: attempt.nonce, cookie: message.cookie }
        this.responder ??= sender.name
        this.#download ??= { attempt, client: new ListClient({ partner, settings: profileSettings('lan'), now }) }
        return this.#advance()
      }
      if (message.kind === 'page' && this.#download?.client.take(message, updates, now)) return this.#advance()
    }
  }
}

/** A plaintext list has at least its sender in this mode. Any other is forged, and must not vouch for an encrypted cluster. */
function sendsPlaintext({ state, keyReport }: Claim): boolean {
  return state === 'alive' && parseKeyReport(keyReport)?.sealing === 'accept'
}
