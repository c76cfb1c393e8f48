// Usage: node faults.mjs. Asserts what the backend does under faults, and what a failure shows of it.
import 'rollcall/sim/node'
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { checkProperty, play, Simulation } from 'rollcall/sim'
import { redis } from 'rollcall/sim/backends'

const program = () => ({ entry: 'client.mjs' })
const server = await redis()

async function started(backends = { redis: server }) {
  const sim = new Simulation({ seed: 1, members: 2, program, backends })
  await sim.run(1237)
  const send = (lines, host = 'm0') => sim.call(host, (client) => client.send(lines))
  const restart = async (fault) => {
    sim[fault]('redis')
    await sim.run(3141)
    sim.restart('redis')
  }
  return { sim, send, restart }
}

const LIBRARY = "#!lua name=library\nredis.register_function('seven', function() return 7 end)"
// oxfmt-ignore
const WRITES = [
  'set flushed 1', 'flushall', 'set deleted 1', 'del deleted', 'set brief 1 px 2000', 'set lock m0 ex 900', 'hset hash a 1',
  'rpush list a b', 'sadd set a', 'zadd scores 1.5 a', 'xgroup create stream all 0 mkstream', 'xadd stream 1-1 a 1',
  'xadd stream 2-1 a 2', 'xreadgroup group all m0 streams stream >', 'xack stream all 1-1', 'select 5', 'set other 1', 'select 0',
  ['function', 'load', LIBRARY],
]
// oxfmt-ignore
const READS = [
  'exists flushed deleted', 'pexpiretime lock', 'hgetall hash', 'lrange list 0 -1', 'smembers set', 'zscore scores a',
  'xpending stream all', 'xinfo groups stream', 'select 5', 'get other', 'select 0', 'fcall seven 0',
]

const CHECKS = {
  async 'all data survives crashes and power losses, and cached scripts do not'() {
    const { send, restart } = await started()
    assert.match((await send(['info']))[0], /^maxmemory_policy:noeviction\r$[^]*^aof_enabled:1\r$/m)
    assert.deepEqual(await send([['config', 'get', 'appendonly']]), [['appendonly', 'yes']])
    const [sha] = await send([['script', 'load', 'return 1'], ...WRITES])
    const before = await send(READS)
    for (const fault of ['vanish', 'crash']) {
      await restart(fault)
      assert.deepEqual(await send(READS), before)
    }
    assert.deepEqual(await send(['get brief', `script exists ${sha}`]), [null, [0]])
  },
  async 'no data reaches another simulation or backend'() {
    const { sim, send } = await started({ redis: server, cache: server })
    assert.deepEqual(await send(['dbsize', 'set a 1']), [0, 'OK'])
    assert.equal(await sim.call('m0', ({ redis }) => redis.duplicate({ host: 'cache' }).dbsize()), 0)
  },
  async 'without persists, a restart loses the data'() {
    const { send, restart } = await started({ redis: await redis({ persists: false }) })
    assert.match((await send(['info persistence']))[0], /^aof_enabled:0\r$/m)
    await send(WRITES)
    await restart('crash')
    assert.deepEqual(await send(['dbsize', 'function list']), [0, []])
  },
  async 'a fault of its disk warns that it has no effect'() {
    const { sim } = await started()
    const warnings = []
    process.on('warning', ({ message }) => warnings.push(message))
    for (const host of ['m0', 'redis']) {
      sim.fillDisk(host, 1313)
      sim.slowDisk(host, 1313, 7)
    }
    await sleep(0)
    assert.match(warnings.join('\n'), /^fillDisk\(\) does not affect.*redis.\nslowDisk\(\) does not affect.*redis.$/)
  },
  async 'so does one before its start, or in a scenario'() {
    const warnings = []
    process.on('warning', ({ message }) => warnings.push(message))
    // Another name, since an identical warning comes only once.
    const hosts = { program, backends: { cache: server } }
    const sim = new Simulation({ seed: 1, members: 1, ...hosts })
    sim.fillDisk('cache', 1313)
    await sim.run(1237)
    const steps = [{ atMs: 713, do: 'slow-disk', host: 'cache', forMs: 1313, byMs: 7 }]
    await play({ seed: 1, members: 1, backends: ['cache'], steps }, hosts)
    await sleep(0)
    assert.match(warnings.join('\n'), /^fillDisk\(\) does not affect.*cache.\nslowDisk\(\) does not affect.*cache.$/)
  },
  async 'a failover frees blocked reads and subscriptions'() {
    const { sim, send } = await started()
    await sim.call('m1', async ({ redis }) => {
      const connect = () => redis.duplicate({ retryStrategy: null }).on('error', () => {})
      connect()
        .blpop('jobs', 0)
        .catch(() => {})
      await connect().subscribe('news')
      await sleep(100)
    })
    sim.failover('redis', 1700)
    assert.deepEqual(await send(['rpush jobs a', 'llen jobs', 'publish news a']), [1, 1, 0])
  },
  async 'a report shows what a script has published'() {
    const { sim, send } = await started()
    const script = ['eval', "for i = 1, 320 do redis.call('publish', 'news', i) end", 0]
    await send([script, 'publish news b', 'multi', script, 'exec', 'info'])
    await sim.report('published.html')
    const report = readFileSync('published.html', 'utf8')
    assert.deepEqual(report.match(/(?<=to redis: )\w+(?=.*\(published 320, delivered 0\))/g), ['EVAL', 'EXEC'])
    assert.match(report, /PUBLISH news b \S+ 0</)
    assert.equal(report.match(/to redis: INFO/g).length, 1)
  },
  async 'a report shows the INFO of a client without a ready check'() {
    const { sim } = await started()
    await sim.call('m0', ({ redis }) => redis.duplicate({ enableReadyCheck: false }).pipeline().ping().info().exec())
    await sim.report('info.html')
    assert.equal(readFileSync('info.html', 'utf8').match(/to redis: INFO/g).length, 1)
  },
  async 'fixtures load once'() {
    const { send, restart } = await started({
      redis: { ...server, entry: 'fixtures.mjs', argv: [String(server.entry)] },
    })
    assert.deepEqual(await send(['hincrby prices tea 1']), [4])
    await restart('crash')
    assert.deepEqual(await send(['hget prices tea']), ['4'])
  },
  async 'a failure shows a command that was sent twice, beside a busy client'() {
    const steps = [
      { atMs: 4000, do: 'call', host: 'm1', with: 'flood' },
      { atMs: 5000, do: 'call', host: 'm0', with: 'order' },
      { atMs: 5007, do: 'reset', host: 'm0' },
    ]
    const { message, counterexample } = await checkProperty({
      program,
      backends: { redis: server },
      calls: ['flood', 'order'],
      call: (client, name) => client[name](),
      finally: { never: () => false },
      replay: { seed: 1, members: 2, backends: ['redis'], network: { latencyMs: 5 }, steps },
      reportDirectory: '.',
    }).catch((error) => error)
    const report = readFileSync(counterexample.reportFile, 'utf8')
    assert.match(message, /m0 to redis: SADD orders <b> -> 1.*\n.*-- reset .* m0[^]*m0 to redis: SADD orders <b> -> 0/)
    assert.match(message, /m0: prints ordering/)
    assert.match(report, /id="queries"[^]*m0 to redis: HELLO 3 AUTH \(hidden\)[^]*m0 to redis: SADD orders &/)
    assert.doesNotMatch(message + report, /hunter2/)
  },
}

for (const [name, check] of Object.entries(CHECKS)) {
  await check()
  console.log(`ok: ${name}`)
}
