import { oldestOf, ownersOf } from '../../../../src/index.ts'
import { read } from '../../../repository.ts'
import { evaluate, lines, replaced, shown } from '../code.ts'
import type { Pattern } from '../pattern.ts'
import { sameItems } from '../run.ts'
import { inOrder, isolate, restart, stop } from '../scenarios.ts'

const PAGE = 'src/docs/joins-and-leaves.md'
const names = (members) => members.map(({ name }) => name)

export const handlers: Pattern = {
  goal: 'a member has one open connection to each peer, and none after its end',
  code: shown(PAGE, 'const connections'),
  setUp: (run, code) => async (host) => {
    const { cluster } = host
    const open = new Set()
    function connect(address) {
      const connection = { address, close: () => open.delete(connection) }
      return open.add(connection) && connection
    }
    await cluster.start()
    await evaluate(code, { cluster, connect })
    run.every(host, 200, () => {
      const [got, wanted] = [[...open].map(({ address }) => address), cluster.peers().map((peer) => peer.host)]
      run.check(sameItems(got, wanted), `${host.name} is connected to [${got.join()}], but lists [${wanted.join()}]`)
    })
    cluster.on('close', () => run.check(open.size === 0, `${host.name} leaves a connection open`))
  },
  mistakes: {
    'subscribes late without reading the peers': { edit: [/^for .*/m, ''], steps: [], finds: /is connected to/ },
    'waits for leave events at its own end': {
      edit: [/cluster\.on\('close'.*/, ''],
      steps: stop(3000, 'm1'),
      finds: /leaves a connection open/,
    },
  },
}

export const events: Pattern = {
  goal: 'the joins and leaves add up to the list',
  code: shown(PAGE, 'cluster.events()'),
  setUp: (run, code) => async (host) => {
    const { cluster } = host
    const peers = new Set()
    function log(type, name) {
      run.check(peers.has(name) === (type === 'leave'), `${host.name} gets a second ${type} of ${name}`)
      if (!peers.delete(name)) peers.add(name)
    }
    await cluster.start()
    void evaluate(code, { cluster, console: { log } })
    run.every(host, 200, () =>
      run.check(sameItems(peers, names(cluster.peers())), `${host.name} has ${[...peers].join()}`),
    )
  },
  mistakes: {
    'ignores that a peer is replaced': {
      edit: ["event.type === 'leave'", "$& && event.reason !== 'replaced'"],
      steps: restart(3000, 'm1'),
      finds: /gets a second join/,
    },
  },
}

/** `quietMs`, and a suspicion that prolongs it. */
const SETTLED_MS = 3000

export const views: Pattern = {
  goal: 'the current instance of every member is warmed up',
  code: shown('src/docs/settled.md', 'view.left'),
  setUp: (run, code) => (host) => {
    const { cluster } = host
    const warm = new Map()
    const warmUp = async (name) => warm.set(name, cluster.member(name)?.instance)
    void evaluate(code, { cluster, warmUp, release: async (name) => warm.delete(name) })
    run.every(host, 500, () => {
      if (run.isCalm(SETTLED_MS))
        run.check(sameItems(warm.keys(), names(cluster.members())), `${host.name} has ${[...warm.keys()].join()}`)
    })
  },
  mistakes: {
    'handles those who joined first': {
      edit: [/(.*view\.left.*)\n(.*view\.joined.*)/, '$2\n$1'],
      steps: restart(3000, 'm1'),
      finds: /checkout\S+ has checkout/,
    },
  },
}

export const owners: Pattern = {
  goal: 'all members choose the same owner, and it runs',
  // "A service would keep reading."
  code: replaced(lines(shown('src/docs/settled.md', 'orders is on'), 'for await', /^\}$/), /.* break .*/, ''),
  setUp: (run, code) => (host) => {
    const { cluster } = host
    let owner
    void evaluate(code, {
      cluster,
      ownersOf,
      console: { log: (text, name) => text === 'orders is on' && (owner = name) },
    })
    run.every(host, 500, () => {
      // Excuse: a view is local, and lags.
      if (!run.isCalm(SETTLED_MS)) return
      run.check(owner === ownersOf(cluster.members(), 'orders')[0].name, `${host.name} alone has chosen ${owner}`)
    })
  },
  mistakes: {
    'holds back flapping members': {
      edit: ['settled()', 'settled({ holdMs: 30_000 })'],
      steps: inOrder(restart(2000, 'm0'), restart(4000, 'm0')),
      finds: /alone has chosen/,
    },
  },
}

export const joined: Pattern = {
  goal: 'a member goes on once it has a peer, and not before',
  code: shown(PAGE, 'cluster.joined'),
  setUp: (run, code) => (host) => {
    const { cluster } = host
    let isWaiting = true
    evaluate(code, { cluster }, 'cluster.size').then(
      (size) => {
        isWaiting = false
        run.check(size > 1, `${host.name} acts on a list of one`)
      },
      ({ message }) => run.check(cluster.state !== 'running', message),
    )
    // Excuse: it waits for as long as no peer runs.
    run.every(
      host,
      1000,
      () => run.isCalm(6000) && run.check(!isWaiting || cluster.size === 1, `${host.name} still waits`),
    )
  },
  mistakes: {
    'trusts start()': {
      edit: [/await cluster\.waitFor.*/, ''],
      steps: inOrder(isolate(2000, 'm1', 9000), restart(2100, 'm1')),
      finds: /acts on a list of one/,
    },
  },
}

export const oldest: Pattern = {
  goal: 'exactly one member does the job',
  code: lines(read('examples/job.ts'), 'const { state, self }', /cleanUp/),
  setUp(run, code) {
    /** By member: when it last did the job. */
    const doneAtMs = new Map()
    run.poll(1000, () => {
      // Excuse: each side of a partition has its own.
      if (!run.isCalm(2000) || run.faults.serving.length === 0) return
      const count = [...doneAtMs.values()].filter((atMs) => run.now - atMs < 1000).length
      run.check(count === 1, `${count} members do the job`)
    })
    const cleanUp = (name) => doneAtMs.set(name, run.now)
    return (host) => run.every(host, 500, () => evaluate(code, { cluster: host.cluster, oldestOf, cleanUp }))
  },
  mistakes: {
    'leaves itself out of the list': { edit: ['members()', 'peers()'], steps: [], finds: /0 members do the job/ },
  },
}
