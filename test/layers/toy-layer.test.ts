/** A whole feature in one file: its message kind, its layer and its client. */
import { expect, it } from 'vitest'
import { Cluster } from '../../src/index.ts'
import { LAYERS } from '../../src/layers/index.ts'
import { hasFeature } from '../../src/protocol/types.ts'
import { textWidth } from '../../src/wire/body.ts'
import { Town } from '../cluster/virtual-clusters.ts'
import { cloningPort } from '../runtime/cloning-port.ts'

/** Knocks at every peer after a delay. */
const KNOCK = {
  name: 'knock',
  featureBit: 1 << 20,
  bodies: {
    knock: {
      number: 200,
      width: (sender) => 1 + textWidth(sender),
      fields: (sender) => [sender],
      read: () => ({ kind: 'knock' }),
    },
  },
  create({ members, writer, emit }) {
    let dueAt
    const duties = (now) => {
      if (dueAt === undefined || now < dueAt) return
      dueAt = undefined
      for (const { shown } of members.peers)
        if (hasFeature(shown, KNOCK.featureBit)) writer.bare(shown.address, { kind: 'knock' })
    }
    return {
      tasks: [{ duties, earliest: () => dueAt }],
      command: ({ afterMs }, now) => (dueAt = now + afterMs),
      receive: (_, { sender }) => emit(sender.name),
      get hasUnsent() {
        return dueAt !== undefined
      },
    }
  },
}

async function start(town, name, seeds) {
  const surroundings = town.process(name)
  const cluster = new Cluster({ name, seeds }, surroundings, cloningPort(surroundings, [...LAYERS, KNOCK]))
  const knocks = []
  const { post } = cluster.attach(KNOCK, (context) => ({
    post: context.post,
    onEvent: (from) => knocks.push(from),
    end() {},
  }))
  await town.settled(cluster.start())
  return { cluster, knocks, post }
}

it('A layer gets commands, deadlines, datagrams, statistics and a flush on leave without a change to the core', async () => {
  const town = new Town()
  const a = await start(town, 'a', [])
  const b = await start(town, 'b', [a.cluster.self.address])
  b.post({ afterMs: 300 })
  await town.run(299)
  expect(a.knocks).toEqual([])
  await town.run(3)
  expect(a.knocks).toEqual(['b'])
  b.post({ afterMs: 500 })
  await town.settled(b.cluster.leave())
  expect(a.knocks).toEqual(['b', 'b'])
  expect(a.cluster.stats().received.byKind.knock.packets).toBe(2)
})

it('Feature bits survive relaying and new incarnations, and are not credited to a member without them', async () => {
  const town = new Town()
  const surroundings = town.process('old')
  const old = new Cluster({ name: 'old' }, surroundings, cloningPort(surroundings, []))
  await town.settled(old.start())
  const a = await start(town, 'a', [old.self.address])
  await town.settled(a.cluster.setMetadata(1))
  const viaOld = await start(town, 'via-old', [old.self.address])
  const viaA = await start(town, 'via-a', [a.cluster.self.address])
  viaOld.post({ afterMs: 100 })
  viaA.post({ afterMs: 200 })
  await town.run(300)
  expect(a.knocks).toEqual(['via-old', 'via-a'])
  expect(old.stats().received.dropped.kind).toBe(0)
})
