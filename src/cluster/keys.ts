/** The keys of a member, to be added, used and removed while the cluster runs, one member at a time. */
import { printed } from '../input/checks.ts'
import { refuseExtra } from './client/ignored-arguments.ts'
import { RollcallError } from '../errors.ts'
import { fixedWord } from '../input/text.ts'
import type { Surroundings } from '../runtime/surroundings.ts'
import type { RingKey } from '../wire/cipher.ts'
import { KeyRing, type Sealing, SEALINGS } from '../wire/key-ring.ts'
import { type KeyInput, readKey } from '../wire/read-key.ts'
import { KEY_LIMIT } from '../wire/limits.ts'

/**
 * The option `keys` as a function, which start() calls and which is called again every ten seconds. It returns a key, an array
 * of keys or a key file's contents. If the first call fails, start() rejects; after that the member keeps its keys and warns.
 */
export type KeySource = () => KeyInput | readonly KeyInput[] | PromiseLike<KeyInput | readonly KeyInput[]>

/** The options that rule out some changes. */
interface Restrictions {
  readonly keySource?: KeySource | undefined
  readonly discover?: string | undefined
}

/**
 * The keys of this member. A key is 32 random bytes, as bytes, base64 or hex. The first one seals, all of them open.
 *
 * Every change that is not possible throws `ROLLCALL_KEY` and leaves everything as it was; after the end it throws
 * `ROLLCALL_STATE`. Errors never contain a key: they name it by its fingerprint.
 *
 * If the option `keys` is a function, only that function changes the keys: add(), use() and remove() throw.
 */
export class Keys {
  readonly #ring: KeyRing
  readonly #restrictions: Restrictions
  readonly #ended: () => RollcallError | undefined
  readonly #changed: () => void

  /** @internal `ended` gives the error to throw after the end. */
  constructor(ring: KeyRing, restrictions: Restrictions, ended: () => RollcallError | undefined, changed: () => void) {
    this.#ring = ring
    this.#restrictions = restrictions
    this.#ended = ended
    this.#changed = changed
  }

  /** Eight hexadecimal digits for each key, which reveal nothing about it. The first key is the one in use. */
  get fingerprints(): readonly string[] {
    return Object.freeze([...this.#ring.fingerprints])
  }

  /** Which datagrams are sealed, and which are taken: see {@link Keys.setSealing}. */
  get sealing(): Sealing {
    return this.#ring.sealing
  }

  /** From now on this member can read what others seal with it. At most four keys; adding one twice does nothing. */
  add(key: KeyInput): void {
    refuseExtra('keys.add(key)', key, [...arguments].slice(1), 'call it once for each key')
    this.#changeKeys((ring) => ring.add(checkedKey(key)))
  }

  /** From now on this member seals with this key. Add it first, here and at all members that are to understand this one. */
  use(key: KeyInput): void {
    refuseExtra('keys.use(key)', key, [...arguments].slice(1), 'call it once for each key')
    this.#changeKeys((ring) => ring.use(checkedKey(key)))
  }

  /** From now on this member refuses what is sealed with it. The key in use cannot be removed. */
  remove(key: KeyInput): void {
    refuseExtra('keys.remove(key)', key, [...arguments].slice(1), 'call it once for each key')
    this.#changeKeys((ring) => ring.remove(checkedKey(key)))
  }

  /**
   * `accept` sends unsealed datagrams and takes both kinds; `send` sends sealed ones and takes both; `require` sends and takes
   * only sealed ones. In a running cluster all members must take a step before any takes the next. Any other value throws
   * `ROLLCALL_OPTIONS`.
   */
  setSealing(sealing: Sealing): void {
    const word = fixedWord(sealing, SEALINGS)
    if (!SEALINGS.includes(word)) {
      throw new RollcallError('ROLLCALL_OPTIONS', `sealing must be one of ${SEALINGS.map(printed).join(', ')}; got ${printed(sealing)}`)
    }
    const isRefused = this.#restrictions.discover === 'lan' && word !== 'require'
    this.#change((ring) => (isRefused ? 'discover "lan" needs sealing "require": use seeds to accept plaintext' : ring.setSealing(word)))
  }

  #changeKeys(change: (ring: KeyRing) => string | undefined): void {
    if (this.#restrictions.keySource === undefined) this.#change(change)
    else this.#change(() => 'the keys come from a function, whose next call would undo this: change what it returns instead')
  }

  #change(change: (ring: KeyRing) => string | undefined): void {
    const ended = this.#ended()
    if (ended !== undefined) throw ended
    const problem = change(this.#ring)
    if (problem !== undefined) throw new RollcallError('ROLLCALL_KEY', problem)
    this.#changed()
  }
}

export function newRing(options: ResolvedKeyOptions & { readonly cluster: string }, surroundings: Surroundings): KeyRing {
  const { cluster, keys, sealing } = options
  return new KeyRing({ cluster, keys, sealing, random: surroundings.randomness('seal') })
}

function checkedKey(written: KeyInput): RingKey {
  const key = readKey(written)
  if ('problem' in key) throw new RollcallError('ROLLCALL_KEY', `a key ${key.problem}`)
  return key
}

/** The options `keys` and `sealing`. A key is never printed, whatever is wrong with it, because errors end up in logs. */

/** The options that encrypt and authenticate datagrams. */
export interface KeyOptions {
  /**
   * At most four keys of 32 random bytes, as bytes, base64 or hex. The first seals, all open. `new Cluster()` also takes a
   * {@link KeySource}. Default: none, nothing is sealed.
   */
  readonly keys?: readonly KeyInput[] | undefined
  /**
   * How far sealing is turned on. `accept` sends unsealed datagrams and takes both kinds; `send` sends sealed ones and takes
   * both; `require` sends and takes only sealed ones. Default: `'require'` with keys; without keys only `'accept'` is possible.
   */
  readonly sealing?: Sealing | undefined
}

export interface ResolvedKeyOptions {
  /** Empty if there is a `keySource`. */
  readonly keys: readonly RingKey[]
  readonly keySource?: KeySource | undefined
  readonly sealing: Sealing
}

/**
 * If only keys are wrong, throws `ROLLCALL_KEY`; if `problems` has others already, adds these to them. Also adds it there if the
 * two options contradict each other.
 */
export function keyOptionsOf({ keys: written, sealing }: { readonly keys?: unknown; readonly sealing?: unknown }, problems: string[]): ResolvedKeyOptions {
  if (typeof written === 'function') return { keys: [], keySource: written as KeySource, sealing: (sealing as Sealing | undefined) ?? 'require' }
  const { keys, wrong } = keysOf(written === undefined ? [] : written)
  if (wrong.length > 0 && problems.length === 0) throw new RollcallError('ROLLCALL_KEY', wrong.join('\n  '))
  problems.push(...wrong)
  const isEmpty = keys.length === 0 && wrong.length === 0
  if (isEmpty && (sealing === 'send' || sealing === 'require')) problems.push(`sealing (${printed(sealing)}) needs keys to encrypt with; set the option keys`)
  return { keys, sealing: (sealing as Sealing | undefined) ?? (keys.length > 0 ? 'require' : 'accept') }
}

export function keysOf(written: unknown): { readonly keys: readonly RingKey[]; readonly wrong: readonly string[] } {
  if (!Array.isArray(written)) return { keys: [], wrong: [`keys must be a key or an array of keys; got ${typeof written}`] }
  const keys: RingKey[] = []
  const wrong = written.length > KEY_LIMIT ? [`keys must hold at most ${KEY_LIMIT} keys; got ${written.length}`] : []
  for (const [index, value] of written.slice(0, KEY_LIMIT + 1).entries()) {
    const key = readKey(value)
    if ('problem' in key) wrong.push(`keys[${index}] ${key.problem}`)
    else if (keys.some((other) => other.equals(key))) wrong.push(`keys[${index}] is the key ${key.fingerprint}, which is listed twice`)
    else keys.push(key)
  }
  return { keys, wrong }
}
