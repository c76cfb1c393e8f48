/**
 * Worlds in which the swarm once found something, each kept under a name that says what it was about. They hold, and go on holding:
 * what is found again is found here first.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { parseScenario } from '../../../sim/scenario/parse.ts'
import { play } from '../../../sim/play/play.ts'
import type { Scenario } from '../../../sim/scenario/scenario.ts'

const FOLDER = new URL('.', import.meta.url)

/** Key: the name of a file beside this one. */
const FOUND: Readonly<Record<string, string>> = {
  'a-balancer-that-keeps-sides-apart': 'two sides meet though the balancer leads each member to one of its own side',
  'a-helper-of-the-same-name': 'a member does not choose itself for an indirect ping',
  'a-peer-replaced-while-a-name-is-probed': 'a restarted member withholds a successor that has only acked, until its own name is settled',
  'a-stuck-stream-to-a-restarted-peer': 'the warning is repeated for the new instance, although the minute has not passed',
  'a-suspend-that-both-clocks-miss': 'a skipped message gets its publisher’s gap, although it seems older than the subscription',
  'a-restart-in-the-moment-of-a-pause': 'the standstill of a process is not that of its successor, which begins in the same millisecond',
  'claims-that-share-no-datagram': 'a member that is back from an outage tells its suspects, although their large claims do not fit beside its own',
  'last-words-in-the-moment-of-a-restart': 'what a process said last is not answered to its successor, which begins in the same millisecond',
  'an-uplink-that-suddenly-slows': 'a publisher does not suspect subscribers whose pings are queued behind its own data',
  'two-lives-of-one-millisecond': 'a process that started in the same millisecond as its predecessor, by a clock set back meanwhile, is another one',
  'two-that-neither-reaches': 'two members that are alone find each other through a balancer, though both advertise what the other cannot use',
  'two-of-one-name-that-ask-each-other': 'only the younger one ends, and not both',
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
