/**
 * Worlds in which the swarm once found something, each kept under a name that says what it was about. They hold, and go on holding:
 * what is found again is found here first.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { describe, expect, it, vi } from 'vitest'
import { parseScenario } from '../../../sim/scenario/parse.ts'
import { play } from '../../../sim/play/play.ts'
import type { Scenario } from '../../../sim/scenario/scenario.ts'

vi.setConfig({ testTimeout: 60_000 })

const FOLDER = new URL('.', import.meta.url)

/** Key: the name of a file beside this one. */
const FOUND: Readonly<Record<string, string>> = {
  'a-balancer-that-a-stranger-confuses': 'a stranger that speaks in the name of a balancer to that balancer does not change where it leads',
  'a-balancer-that-keeps-sides-apart': 'two sides meet though the balancer leads each member to one of its own side',
  'a-broadcast-older-than-its-listener': 'who stood still cannot say how old a broadcast is, and leaves that to others',
  'a-command-first-after-a-standstill': 'new metadata is the first that a process hears after it stood still, and it notices that all the same',
  'a-comparison-with-a-restarted-peer': 'a repair ends when its partner is replaced, and is not retried with a cookie that nobody accepts',
  'a-full-bucket-after-a-blockage': 'what waited at the send leaves in one second with what the bucket lets go',
  'a-name-taken-back': 'an instance that was replaced and returns does not get its retransmissions delivered again',
  'a-name-taken-while-nobody-is-asked': 'a process whose name another has taken asks that one after its rest, though nobody speaks to it any more',
  'a-namesake-that-is-not-reached': 'a process hears from another that has its name where that one can reach it, and goes there',
  'a-sender-that-no-relay-recognizes': 'a member that sends from another address than it advertises gets no relay, and warns',
  'a-storage-network-and-a-balancer': 'a member leaves a network that only some share, though who is not on it sees it only behind a balancer',
  'a-stuck-stream-on-a-slow-path': 'the time until the warning counts from the first transmission, not from the first retry',
  'a-stuck-stream-to-a-restarted-peer': 'the warning is repeated for the new instance, although the minute has not passed',
  'a-suspend-that-both-clocks-miss': 'a skipped message gets its publisher’s gap, although it seems older than the subscription',
  'a-tombstone-above-a-clock-set-back': 'the tombstone of a life with a higher number outbids its successor until that raises',
  'a-list-from-somebody-made-up': 'only who was greeted gives the list, and nobody who has read the number of the greeting',
  'an-accusation-lost-in-bursts': 'a suspect hears by the questions put to it that it is accused',
  'an-address-given-up-after-a-partition': 'that nobody asked during a partition says nothing against an address',
  'an-address-that-one-member-does-not-reach': 'an address at which most ask is kept, though one of them asks in vain and sees its member behind a balancer',
  'an-answer-to-a-life-that-has-ended': 'a stale claim that was under way when its sender crashed is owed no answer',
  'a-restart-in-the-moment-of-a-pause': 'the standstill of a process is not that of its successor, which begins in the same millisecond',
  'last-words-in-the-moment-of-a-restart': 'what a process said last is not answered to its successor, which begins in the same millisecond',
  'a-clock-that-speeds-up-in-a-block': 'hungAfterMs is measured by the clock of the host, also if its rate changes during the block',
  'blocked-while-it-gossips': 'the same as after a blockage, with slow pairs',
  'islands-that-only-seeds-join': 'sides that forgot each other find together when the seeds are greeted',
  'two-lives-of-one-millisecond': 'a process that started in the same millisecond as its predecessor, by a clock set back meanwhile, is another one',
  'two-newcomers-of-one-name': 'who has told others of itself before its name was settled is not told that it is taken by one who gives way to it',
  'two-that-neither-reaches': 'two members that are alone find each other through a balancer, though both advertise what the other cannot use',
  'two-of-one-name-that-ask-each-other': 'only the younger one ends, and not both',
  'two-of-one-name-that-refute': 'the name stays with who has taken it, though the other has not heard of that and refutes what it is accused of',
}

const scenarioOf = (name: string): Scenario => parseScenario(readFileSync(new URL(`${name}.json`, FOLDER), 'utf8'))

describe('A world that the swarm found something in holds now:', () => {
  it.for(Object.entries(FOUND))('%s: %s', async ([name]) => {
    const { outcome } = await play(scenarioOf(name))
    expect(outcome).toEqual({ ok: true })
  })

  it('and no file beside this one lacks its sentence', () => {
    const files = readdirSync(FOLDER).filter((file) => file.endsWith('.json')).map((file) => file.replace(/\.json$/, ''))
    expect(files.sort()).toEqual(Object.keys(FOUND).sort())
  })
})
