/**
 * Generated TCP conversations between simulated hosts must deliver every byte, and end without an error or a hang:
 * `node dist/test/programs/campaigns/tcp.js [--from 1] [--count 5000] [--version 0.7]`.
 */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'
import { load, rootOf } from '../../compatibility/builds.ts'
import { simulateConversation } from '../../sim/node/tcp/simulated-conversation.ts'

const { values } = parseArgs({
  options: {
    from: { type: 'string', default: '1' },
    count: { type: 'string', default: '5000' },
    version: { type: 'string', default: 'current' },
  },
})
const [from, count] = [Number(values.from), Number(values.count)]
if (!Number.isInteger(from) || !(count > 0)) throw new Error('--from and --count take whole numbers above 0.')

await import(pathToFileURL(join(rootOf(values.version), 'dist/sim/node/index.js')).href)
const { Simulation } = load(values.version, 'rollcall/sim')
let clean = 0
for (let seed = from; seed < from + count; seed++) {
  const { problems } = await simulateConversation(Simulation, seed)
  if (problems.length === 0) clean++
  else console.log(`seed ${seed}: ${problems.join('; ')}`)
}
console.log(`${clean} of ${count} conversations were clean`)
if (clean < count) process.exitCode = 1
