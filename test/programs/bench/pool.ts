/** `node dist/test/programs/bench/pool.js`: the CPU time that a pool adds to a call, among 10 and 1,000 peers in turn. */
import { Pools } from '../../../src/cluster/pool/pools.ts'
import { realSurroundings } from '../../../src/net/surroundings.ts'
import { ordinaryMetadata, podNames } from '../../ordinary.ts'
import { median } from './figures.ts'
import { printHeader, printRow } from './topics/table.ts'

const ROUNDS = 9
const CALLERS = 10
const CALLS_EACH = 1000

/** The members are a fixed list, so that no protocol runs beside the calls. */
function poolOf(size: number) {
  const peers = new Map(
    podNames(size).map((name) => [name, { name, state: 'alive', metadata: ordinaryMetadata(name) }]),
  )
  const view = { self: { instance: 'caller' }, currentPeers: () => peers }
  const pools = new Pools({
    view,
    surroundings: realSurroundings(),
    warnings: { warn() {} },
    answersProbe: async () => true,
  })
  return pools.create({ endpoint: ({ name }) => name, weight: ({ metadata }) => metadata.weight })
}

async function microsPerCall(pool, optionsOf) {
  const before = process.cpuUsage()
  const caller = async () => {
    for (let call = 0; call < CALLS_EACH; call++) await pool.run((peer) => peer, optionsOf(call))
  }
  await Promise.all(Array.from({ length: CALLERS }, caller))
  const { user, system } = process.cpuUsage(before)
  return (user + system) / (CALLERS * CALLS_EACH)
}

const pools = [poolOf(10), poolOf(1000)]
printHeader('Call', '10 peers, µs', '1,000 peers, µs', 'Ratio')
for (const [title, optionsOf] of Object.entries({ 'without a key': () => ({}), 'with a key': (key) => ({ key }) })) {
  const rounds = []
  for (let round = 0; round < ROUNDS; round++)
    rounds.push([await microsPerCall(pools[0], optionsOf), await microsPerCall(pools[1], optionsOf)])
  const [few, many] = pools.map((_, index) => median(rounds.map((round) => round[index])))
  printRow(title, few, many, many / few)
}
