/** The member `a` with its introductions, join and heal. Handshakes and name conflicts are stubs. */
import { ProofOfLife } from '../../../src/protocol/detection/proof-of-life.ts'
import { Reach } from '../../../src/protocol/detection/reach.ts'
import { Introductions } from '../../../src/protocol/gossip/introductions.ts'
import { FollowUp } from '../../../src/protocol/lifecycle/follow-up.ts'
import { Heal } from '../../../src/protocol/lifecycle/heal.ts'
import { Join } from '../../../src/protocol/lifecycle/join.ts'
import { Newcomers } from '../../../src/protocol/lifecycle/newcomers.ts'
import { RepairSchedule } from '../../../src/protocol/lists/repair-schedule.ts'
import { addressOf, at, claim, CODEC, drawing, ofKind, tables, update } from '../support.ts'

export const peerNames = (count: number) => Array.from({ length: count }, (_, index) => `p${index}`)

export class Rig {
  readonly parts
  nowMs = 0
  /** The addresses with which a repair was begun. */
  readonly compared = []
  /** What was sent to single peers, as `[address, name]`. */
  readonly pushed = []

  constructor(options = {}) {
    const parts = { ...tables(options), codec: CODEC, random: drawing(0) }
    const repairs = new RepairSchedule(parts, at(0))
    this.parts = Object.assign(parts, {
      reach: new Reach(parts.settings),
      proofs: new ProofOfLife(parts),
      introductions: new Introductions(parts, new FollowUp(parts)),
      layers: { reportChanges() {} },
      join: new Join(parts),
      newcomers: new Newcomers(parts),
      heal: new Heal(parts),
      detector: { conflict: { isOpen: false } },
      roster: { trust() {}, awaitsAck: false },
      gossip: { push: (to, name) => this.pushed.push([to, name]) },
      greetings: {
        repairs,
        seeds: { start() {}, onList() {} },
        onlySelf: false,
        isBack: () => false,
        markSettled: (now) => repairs.onJoined(now),
        check: (address) => this.compared.push(address),
      },
    })
  }

  get now() {
    return at(this.nowMs)
  }

  /** The first of these peers has sent a list of them all. */
  list(...names: string[]): void {
    this.parts.know(...names)
    this.parts.join.onList(
      names.map((name) => update(name)),
      sourceOf(names[0]),
      this.now,
    )
  }

  /** These peers were removed as failed at that time. */
  lose(names: string[], lostAt = 0) {
    const { members, know } = this.parts
    return know(...names).map((entry) => {
      members.hold(update(entry.name, { state: 'failed' }), this.now)
      members.setVerdict(entry, 'gone')
      entry.reachability = { ...entry.reachability, lostAt }
      return entry
    })
  }

  /** Acks the first ping, or the one with that number. */
  ack(name: string, sequence?: number): void {
    const { introductions, join, reach } = this.parts
    const recipient = introductions.recipient(claim(name))
    reach.asked(this.now)
    join.onAck(this.now)
    introductions.onAck(recipient, sequence ?? recipient.sequence, 70, this.now)
  }

  /** Wakes the introductions as the driver would, and returns the packets since the last call. */
  run(forMs = 0) {
    const { introductions, sent } = this.parts
    const endMs = this.nowMs + forMs
    for (let next = this.nowMs; next <= endMs; next = introductions.earliest(this.now) ?? Infinity) {
      this.nowMs = Math.max(this.nowMs, next)
      introductions.duties(this.now)
      introductions.judge(this.now, this.now)
    }
    this.nowMs = endMs
    return sent()
  }

  /** The same, with only the targets of the pings. */
  pinged(forMs = 0): string[] {
    return ofKind(this.run(forMs), 'ping').map(({ message }) => message.target)
  }
}

export function sourceOf(name: string) {
  return { name, address: addressOf(name), roundTripMs: 1 }
}
