/**
 * The generated conversations that the simulator's TCP must carry are clean between two real kernels too:
 * `node dist/test/programs/hosts/tcp.js [--count 200]`. The link has their loss and partitions, but no delay or duplication,
 * which would need netem.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { nextMessage } from '../../processes/launch.ts'
import { conversationOf, SIDES } from '../../sim/node/tcp/conversation.ts'
import { Namespaces, obstacle, removeOnSignal } from './namespaces.ts'

const ADDRESSES = { client: '10.0.0.1', server: '10.0.0.2' }
const CONCURRENCY = 8
const DEADLINE_MS = 120_000

function startHost(spaces, side) {
  spaces.add(side)
  spaces.plug(side, 'eth0', 'shared')
  // With segmentation offload, a rule would drop up to 64 kB at once.
  spaces.inside(side, `ip addr add ${ADDRESSES[side]}/24 dev eth0 && ip link set eth0 gso_max_segs 1`)
  spaces.rules(side, [
    'add table inet faults',
    'add chain inet faults link { type filter hook input priority 0; }',
    'add set inet faults cut { type inet_service; flags timeout; }',
    `add rule inet faults link ${serverPort(side)} @cut drop`,
  ])
  return spaces.spawn(side, 'tcp-host.js', [side, ADDRESSES.server]).setMaxListeners(0)
}

/** Each conversation has its own port on the server. */
function serverPort(side) {
  return side === 'server' ? 'tcp dport' : 'tcp sport'
}

async function injectFaults(spaces, port, { link, partitions }) {
  for (const side of link.loss > 0 ? SIDES : []) {
    const chance = `numgen random mod 100 < ${Math.round(100 * link.loss)}`
    spaces.rules(side, [`add rule inet faults link ${serverPort(side)} ${port} ${chance} drop`])
  }
  const cut = async ({ side, atMs, forMs, isOneWay }) => {
    await sleep(atMs)
    for (const receiver of SIDES.filter((other) => !isOneWay || other !== side)) {
      spaces.rules(receiver, [`add element inet faults cut { ${port} timeout ${Math.max(forMs, 10)}ms }`])
    }
  }
  await Promise.all(partitions.map(cut))
}

async function problemsOf(spaces, [client, server], seed) {
  const conversation = conversationOf(seed)
  const port = 10_000 + seed
  const reply = (host) => nextMessage(host, (message) => message.port === port)
  server.send({ port, conversation })
  await reply(server)
  const injected = injectFaults(spaces, port, conversation.faults)
  client.send({ port, conversation })
  const hang = sleep(DEADLINE_MS, [{ problems: ['it hangs'] }], { ref: false })
  const results = await Promise.race([Promise.all([reply(client), reply(server)]), hang])
  await injected
  return results.flatMap(({ problems }) => problems)
}

const count = Number(parseArgs({ options: { count: { type: 'string', default: '200' } } }).values.count)
if (!(count > 0 && count <= 20_000)) throw new Error('--count takes a number from 1 to 20000.')
const reason = obstacle()
if (reason !== undefined) throw new Error(`This check cannot run: ${reason}`)
removeOnSignal()

const spaces = new Namespaces(0)
try {
  const hosts = SIDES.map((side) => startHost(spaces, side))
  const seeds = Array.from({ length: count }, (_, index) => index + 1).values()
  let clean = 0
  const work = async () => {
    for (const seed of seeds) {
      const problems = await problemsOf(spaces, hosts, seed)
      if (problems.length === 0) clean++
      else console.log(`seed ${seed}: ${problems.join('; ')}`)
    }
  }
  await Promise.all(Array.from({ length: CONCURRENCY }, work))
  console.log(`${clean} of ${count} conversations were clean on real sockets`)
  if (clean < count) process.exitCode = 1
} finally {
  await spaces.close()
}
