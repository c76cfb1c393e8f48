import { Simulation } from '../../../sim/index.ts'
import { MIB, missingIn, record, WITH_KEYS } from './support.ts'

function bodyOf(index: number): Buffer {
  if (index % 50_000 === 1000) return Buffer.alloc(MIB, index)
  if (index % 5000 === 500) return Buffer.alloc(64_000, index)
  return Buffer.alloc(index % 200 === 0 ? 5000 : index % 100, index)
}

/** An awaiting publisher and two subscribers, with keys, duplication and reordering. Throws if a guarantee breaks. */
export async function lossyRun(count: number, loss: number, seed = 1) {
  const network = { loss, duplication: 0.05, reordering: { chance: 0.1, byMs: 5 } }
  const sim = new Simulation({ seed, members: ['a', 'b', 'c'], warm: true, network, options: () => WITH_KEYS })
  await sim.run(100)
  let corrupt = 0
  const read = ([index, body]) => {
    if (!bodyOf(index).equals(body)) corrupt++
    return index
  }
  const logs = ['b', 'c'].map((name) => record(sim.cluster(name), 't', { read }))
  const topic = sim.cluster('a').topic('t')
  await sim.settle(
    (async () => {
      for (let index = 0; index < count; index++) await topic.publish([index, bodyOf(index)])
    })(),
    { withinMs: 36_000_000 },
  )
  await sim.run(120_000)
  await sim[Symbol.asyncDispose]()
  if (corrupt > 0) throw new Error(`${corrupt} messages arrived changed`)
  return {
    missing: logs.reduce(
      (sum, log) =>
        sum +
        missingIn(
          log.filter((entry) => !/gap [bc]/.test(entry)),
          count,
        ),
      0,
    ),
    gaps: logs.flat().filter((entry) => typeof entry === 'string').length,
  }
}
