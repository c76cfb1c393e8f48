import { expect, it } from 'vitest'
import type { Update } from '../../src/protocol/types.ts'
import { pack } from '../../src/wire/msgpack.ts'
import { machineMeter } from '../programs/bench/meter.ts'
import { claim, CODEC } from '../protocol/support.ts'
import { addressOf, Town } from './virtual-clusters.ts'

const MEMBERS = 1000

/** Lets go of what the process remembers of datagrams read lately: it is bounded by itself. */
function forgetDatagrams(): void {
  for (const nowMs of [0, 60_000, 120_000, 180_000]) CODEC.forgetOld(nowMs)
}

it.each([
  ['509 empty objects, which are too many', 509, 2],
  ['63 empty objects, which is as many as there can be', 63, MEMBERS + 2],
])('a made-up member whose metadata is a list of %s takes a few kB, and less once it is gone', async (_, objects, members) => {
  const town = new Town()
  const [first] = await town.members(1)
  const insider = await town.insider(first)
  // Only one peer is listed at each address.
  const aliases = await Promise.all(Array.from({ length: MEMBERS }, (_, number) => town.stranger(`x${number}`)))
  for (const alias of aliases) alias.answers = true
  const metadata = new Uint8Array(pack(Array.from({ length: objects }, () => ({}))))
  const tell = async (parts: Partial<Parameters<typeof claim>[1]>): Promise<void> => {
    for (let number = 0; number < MEMBERS; number++) {
      const update: Update = { claim: claim(`x${number}`, { address: aliases[number].address, metadata, ...parts }), accuser: undefined, refused: false }
      insider.gossip(addressOf(first), update)
      if (number % 50 === 0) await town.run(20)
    }
    await town.run(1000)
    for (const { inbox } of [insider, ...aliases]) inbox.length = 0
    forgetDatagrams()
  }
  const { heldBytes } = machineMeter()
  const before = heldBytes()
  await tell({})
  expect(first.size).toBe(members)
  expect((heldBytes() - before) / MEMBERS).toBeLessThan(12_000)
  await tell({ state: 'left', incarnation: 2 })
  expect(first.size).toBe(2)
  // This includes the history of the latest removals, and the simulated links.
  expect((heldBytes() - before) / MEMBERS).toBeLessThan(6500)
})
