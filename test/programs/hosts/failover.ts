/**
 * Clients see the same of a simulated failover as of a restarted `redis-server`, whose old flows nftables may drop:
 * `node dist/test/programs/hosts/failover.js`.
 */
import '../../../sim/node/index.ts'
import assert from 'node:assert/strict'
import { on } from 'node:events'
import net from 'node:net'
import timers from 'node:timers/promises'
import { Simulation } from '../../../sim/index.ts'
import { kill, launch } from '../../processes/launch.ts'
import { observe, SERVER } from './failover-client.ts'
import { runCases } from './namespaces.ts'

async function simulated(silent: boolean) {
  const serve = (socket) => socket.on('error', () => {}).on('data', () => socket.write('+PONG\r\n'))
  await using sim = new Simulation({
    seed: 1,
    members: 2,
    service: () => void net.createServer(serve).listen(SERVER.port),
  })
  await sim.run(100)
  const failover = {
    stall: async () => sim.pause('m0', 500),
    begin: async () => sim.failover('m0', 1000, { silent }),
    end: () => timers.setTimeout(1000),
  }
  return structuredClone(await sim.call('m1', () => observe(failover)))
}

async function startRedis(spaces) {
  const command = ['redis-server', '--bind', SERVER.host, '--protected-mode', 'no', '--save', '']
  const redis = launch('ip', ['netns', 'exec', spaces.nameOf('a'), ...command], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  for await (const [chunk] of on(redis.stdout, 'data', { close: ['end'] }))
    if (chunk.includes('Ready to accept')) return redis
  throw new Error('redis-server did not start')
}

function dropOpenFlows(spaces) {
  const ports = spaces
    .inside('b', 'ss -Htn')
    .match(/(?<=10\.0\.0\.2:)\d+/g)
    .join(', ')
  spaces.rules('a', [
    'add table inet faults',
    'add chain inet faults incoming { type filter hook input priority 0; }',
    'add chain inet faults outgoing { type filter hook output priority 0; }',
    `add rule inet faults incoming tcp sport { ${ports} } drop`,
    `add rule inet faults outgoing tcp dport { ${ports} } drop`,
  ])
}

async function real(spaces, silent: boolean) {
  for (const [index, space] of ['a', 'b'].entries()) {
    spaces.plug(space, 'eth0', 'shared')
    spaces.inside(space, `ip addr add 10.0.0.${index + 1}/24 dev eth0`)
  }
  let redis = await startRedis(spaces)
  const failover = {
    stall: () => redis.kill('SIGSTOP'),
    begin() {
      if (silent) dropOpenFlows(spaces)
      return kill(redis)
    },
    end: async () => (redis = await startRedis(spaces)),
  }
  try {
    const client = spaces.spawn('b', 'failover-client.js', ['--client'])
    for await (const [{ step, seen }] of on(client, 'message', { close: ['exit'] })) {
      if (seen !== undefined) return seen
      await failover[step]()
      client.send('done')
    }
    throw new Error('the client has ended')
  } finally {
    await kill(redis)
  }
}

/** The one difference: a kernel closes the idle connections of a dead process in order, where a failover resets them. */
const IDLE_CLIENTS = ['idle', 'idle, with keep-alive']

async function compare(spaces, silent: boolean) {
  const expected = await real(spaces, silent)
  for (const [name, events] of Object.entries(expected)) console.log(`  ${name}: ${events.join(', ')}`)
  for (const name of silent ? [] : IDLE_CLIENTS) {
    assert.deepEqual(expected[name], ['+PONG', 'end'])
    expected[name] = ['+PONG', 'read ECONNRESET']
  }
  assert.deepEqual(await simulated(silent), expected)
}

await runCases(
  { 'A restarted server': (spaces) => compare(spaces, false), 'Dropped flows': (spaces) => compare(spaces, true) },
  process.argv[2],
)
