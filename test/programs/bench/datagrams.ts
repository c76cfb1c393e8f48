/** What one datagram costs a member that knows very many others: anybody can send it, so the time must not grow with the list. */
import { LAYERS } from '../../../src/api/layers.ts'
import { Engine } from '../../../src/protocol/engine.ts'
import { FINEST_BITS } from '../../../src/protocol/members/table.ts'
import { profileSettings } from '../../../src/protocol/settings/settings.ts'
import type { Address, Claim, Message, Update } from '../../../src/protocol/types.ts'
import { hashText } from '../../../src/protocol/tools/hash.ts'
import { HmacCookies } from '../../../src/wire/cookies.ts'
import { at, claim, CODEC, instance, NO_DIGEST, nonce, randomnessFrom, sequence, update } from '../../protocol/support.ts'
import { median } from './figures.ts'

export interface DatagramRow {
  readonly what: string
  /** Microseconds to read it, to act on it and to write the answers: of half of them at most the first, of 95 % the second. */
  readonly medianMicros: number
  readonly mostMicros: number
}

const MEMBERS_HELD = 12
const addressOf = (index: number): Address => ({ host: `10.${(index >> 16) & 255}.${(index >> 8) & 255}.${index & 255}`, port: 7390 })
const memberAt = (index: number): Claim => claim(`member-${index}`, { life: index + 1, address: addressOf(index) })

interface Sent {
  readonly message: Message
  readonly updates?: readonly Update[]
}

/** What a member, or somebody who speaks as one, sends the `number`th time. */
function kinds(members: number, cookieFor: (number: number) => Uint8Array): Readonly<Record<string, (number: number) => Sent>> {
  const some = (number: number): readonly Claim[] => Array.from({ length: MEMBERS_HELD }, (_, index) => memberAt((number * 7919 + index * 104_729) % members))
  const last = Array.from({ length: members }, (_, index) => memberAt(index).name).reduce((one, other) => (hashText(one) > hashText(other) ? one : other))
  const self = { target: 'self', targetInstance: instance(0xffff_ffff) }
  const compare = (number: number, wanted: Extract<Message, { kind: 'compare' }>['wanted']): Sent =>
    ({ message: { kind: 'compare', nonce: nonce(number), cookie: cookieFor(number), wanted, credit: 32 } })
  return {
    'a ping': (number) => ({ message: { kind: 'ping', sequence: sequence(number), ...self, digest: NO_DIGEST } }),
    'an ack that nobody waits for': (number) => ({ message: { kind: 'ack', sequence: sequence(number), relayed: undefined, digest: NO_DIGEST } }),
    'news of 12 members': (number) => ({ message: { kind: 'gossip' }, updates: some(number).map((of) => ({ claim: { ...of, incarnation: of.incarnation + number + 2 } as Claim, accuser: undefined, refused: false })) }),
    '12 new members': (number) => ({ message: { kind: 'gossip' }, updates: Array.from({ length: MEMBERS_HELD }, (_, index) => update(`new-${number}-${index}`)) }),
    '12 accusations': (number) => ({ message: { kind: 'gossip' }, updates: some(number).map((of) => ({ claim: { ...of, incarnation: of.incarnation + 1000 + number, state: 'suspect' } as Claim, accuser: 'member-1', refused: false })) }),
    '12 that are said to have left': (number) => ({ message: { kind: 'gossip' }, updates: some(number).map((of) => ({ claim: { ...of, incarnation: of.incarnation + 2000 + number, state: 'left', metadata: undefined } as Claim, accuser: undefined, refused: false })) }),
    '12 broadcasts': (number) => ({ message: { kind: 'broadcast', targetInstance: self.targetInstance, items: some(number).map(({ name, instance: of }) => ({ name, instance: of, number, asks: false, data: new Uint8Array(50), ageMs: 0 })), hasMore: false } }),
    'what somebody has heard of thousands of broadcasts': () => ({ message: { kind: 'heard', forMs: 60_000, behind: instance(0), through: instance(0xffff_ffff), lives: [], opens: true } }),
    'the same, if nothing is young enough for him': () => ({ message: { kind: 'heard', forMs: 0, behind: instance(0), through: instance(0xffff_ffff), lives: [], opens: true } }),
    'that there are more broadcasts': () => ({ message: { kind: 'broadcast', targetInstance: self.targetInstance, items: [], hasMore: true } }),
    'a greeting': (number) => ({ message: { kind: 'hello', nonce: nonce(number), purpose: 'join' } }),
    'a request for 32 pages of the list': (number) => ({ message: { kind: 'want', nonce: nonce(number), cookie: cookieFor(number), after: '', credit: 32 } }),
    'a request for the end of the list, where those stand that failed lately': (number) =>
      ({ message: { kind: 'want', nonce: nonce(number), cookie: cookieFor(number), after: last, credit: 1 } }),
    'the same, and that one more has left': (number) => ({
      message: { kind: 'want', nonce: nonce(number + 100_000), cookie: cookieFor(number + 100_000), after: last, credit: 1 },
      updates: [{ claim: { ...memberAt((number * 7919) % members), incarnation: 1_000_000 + number, state: 'left', metadata: undefined } as Claim, accuser: undefined, refused: false }],
    }),
    'a request for 4,096 sums': (number) => compare(number, { what: 'sums', bits: FINEST_BITS, from: 0 }),
    'a request for 250 buckets': (number) => compare(number, { what: 'prints', bits: 12, buckets: Array.from({ length: 250 }, (_, bucket) => bucket) }),
    'a request for 250 records': (number) => compare(number, { what: 'records', places: Array.from({ length: 250 }, (_, index) => (index * 17_179_869) >>> 0) }),
  }
}

/** One member that knows `members` others takes so many datagrams of each kind, a tenth of a second apart. */
export function measureDatagrams(options: { readonly members: number; readonly each: number }, nowMicros: () => number): readonly DatagramRow[] {
  const { members, each } = options
  const cookies = new HmacCookies({ secret: new Uint8Array(16) })
  const self = claim('self', { life: 0xffff_ffff, address: { host: '10.255.0.1', port: 7390 } })
  const engine = new Engine({ layers: LAYERS, settings: profileSettings('lan'), self, codec: CODEC, cookies, randomness: randomnessFrom(1), observes: false, now: at(0) })
  engine.startAmong(Array.from({ length: members }, (_, index) => memberAt(index)), at(0), { hasSeeds: false })
  engine.takeEvents()
  let nowMs = 1000
  const from = addressOf(0)
  const rows: DatagramRow[] = []
  for (const [what, make] of Object.entries(kinds(members, (number) => cookies.bake(from, nonce(number), at(nowMs))))) {
    const micros: number[] = []
    for (let number = 1; number <= each; number++) {
      nowMs += 100
      engine.wakesAt(at(nowMs))
      const { message, updates = [] } = make(number)
      const bytes = CODEC.encode({ sender: memberAt(0), message, updates: updates.map((one) => CODEC.encodeUpdate(one)) })
      const before = nowMicros()
      const decoded = CODEC.decode(bytes)
      if (!decoded.ok) throw new Error(`${what}: ${decoded.reason}`)
      engine.receive(decoded.packet, from, bytes.length, at(nowMs))
      for (const { packet } of engine.takeTransmits()) CODEC.encode(packet)
      engine.takeEvents()
      micros.push(nowMicros() - before)
    }
    micros.sort((one, other) => one - other)
    rows.push({ what, medianMicros: median(micros), mostMicros: micros[Math.floor(0.95 * micros.length)] as number })
  }
  return rows
}
