/** What `start()` does with each set-up on a real network. An outcome is the address that is bound, or an error's code. */
import { Cluster } from '../../src/index.ts'
import { FakeSurroundings } from '../cluster/fakes.ts'
import { ORDINARY_KEY as keys } from '../ordinary.ts'

export const [KEY, NO_SEED, OPTIONS] = ['ROLLCALL_KEY', 'ROLLCALL_NO_SEED', 'ROLLCALL_OPTIONS']
export const ADDRESS = 'ROLLCALL_ADDRESS'
export const [LOOPBACK, ALL] = ['127.0.0.1', '0.0.0.0']

export const NAMES = {
  localhost: [LOOPBACK],
  laptop: ['127.0.1.1'],
  'api.internal': ['10.0.0.9'],
  '127.example': ['10.0.0.9'],
}

/** `before` stands for calls between the constructor and `start()`. */
export const addKey = (cluster) => cluster.keys.add(keys)
export const requireKey = (cluster) => (addKey(cluster), cluster.keys.setSealing('require'))

const seeds = '10.0.0.1'
const OWN = '10.0.0.9'
const saved = { cluster: 'shop', seedsFile: 'peers.json' }

/** These send to loopback at most, so they can run on real sockets too. */
export const LOCAL_ROWS = [
  [{}, KEY],
  [{ seeds: [] }, KEY],
  [{ port: 0, host: ALL }, KEY],
  [{ port: 0, host: ALL, keys: [] }, KEY],
  [{ port: 0, host: ALL, before: addKey }, KEY],
  [{ keys }, NO_SEED],
  [{ keys: async () => keys }, NO_SEED],
  [{ before: requireKey }, NO_SEED],
  [{ sealing: 'accept' }, NO_SEED],
  [{ port: 0, observe: true }, NO_SEED],
  [{ discover: 'machine' }, OPTIONS],
  [{ port: 0 }, LOOPBACK],
  [{ port: 0, keys: [] }, LOOPBACK],
  [{ port: 0, seeds: '' }, LOOPBACK],
  [{ port: 0, before: addKey }, LOOPBACK],
  [{ port: 0, host: LOOPBACK }, LOOPBACK],
]

export const ROWS = [
  ...LOCAL_ROWS,

  // Without keys
  [{ seeds }, KEY],
  [{ seeds, sealing: '' }, KEY],
  [{ seeds, allow: '10.0.0.0/8', cluster: 'shop' }, KEY],
  [{ seeds, observe: true }, KEY],
  [{ seeds: '127.0.0.1:7001, 10.0.0.1' }, KEY],
  [{ seeds: '127.example' }, KEY],
  [{ seeds: 'localhost.example.com' }, KEY],
  [{ seeds: 'srv:localhost' }, KEY],
  [{ seeds: () => [LOOPBACK], port: 0 }, KEY],
  [{ ...saved, port: 0 }, KEY],
  [{ seeds: LOOPBACK, advertise: { host: '10.0.0.9' } }, KEY],
  ...[ALL, '::', '10.0.0.9', 'fd00::9', 'api.internal', '127.example'].map((host) => [{ host, seeds: LOOPBACK }, KEY]),
  ...[LOOPBACK, '127.0.0.2:7001', '[::1]:7001, 127.0.0.1', 'localhost:7001', 'LOCALHOST.', 'api.localhost'].map(
    (seed) => [{ seeds: seed }, LOOPBACK],
  ),
  [{ seeds: '[::1]:7001, [::1]:7002' }, '::1'],
  [{ seeds: 'fd00::1' }, KEY],
  [{ seeds: LOOPBACK, host: '' }, LOOPBACK],
  [{ seeds: LOOPBACK, observe: true }, LOOPBACK],
  [{ seeds: LOOPBACK, advertise: { host: 'localhost' } }, LOOPBACK],
  [{ host: LOOPBACK }, LOOPBACK],
  [{ host: LOOPBACK, seeds: () => [] }, LOOPBACK],
  [{ host: LOOPBACK, ...saved }, LOOPBACK],
  [{ host: 'localhost' }, LOOPBACK],
  [{ host: 'laptop' }, '127.0.1.1'],
  [{ host: '[::1]' }, '::1'],

  // With keys, or with plaintext on purpose
  [{ seeds, keys }, ALL],
  [{ seeds, keys: async () => keys }, ALL],
  [{ seeds, before: requireKey }, ALL],
  [{ seeds, keys, sealing: 'send' }, ALL],
  [{ seeds, keys, sealing: 'accept' }, ALL],
  [{ seeds, keys, before: (cluster) => cluster.keys.setSealing('accept') }, ALL],
  [{ seeds, sealing: 'accept' }, ALL],
  [{ seeds: LOOPBACK, keys }, ALL],
  [{ seeds: LOOPBACK, sealing: 'accept' }, ALL],

  // Seeds
  ...['', ' ', ',', ['']].map((blank) => [{ keys, seeds: blank }, NO_SEED]),
  [{ keys, host: 'api.internal' }, NO_SEED],
  [{ keys, seeds: '${SEEDS}' }, NO_SEED],
  [{ keys, seeds: 'provider=aws tag_key=role' }, NO_SEED],
  [{ keys, seeds: '${SEED}, 10.0.0.1' }, ALL],
  [{ keys, host: LOOPBACK, observe: true, seeds: [] }, NO_SEED],
  [{ keys, seeds: [] }, ALL],
  [{ keys, seeds: () => [] }, ALL],
  [{ keys, port: 0 }, ALL],
  [{ keys, ...saved }, NO_SEED],
  [{ keys, ...saved, seeds: '' }, NO_SEED],
  [{ keys, ...saved, seeds: [] }, ALL],
  [{ keys, ...saved, seeds: '${SEEDS}' }, ALL],
  [{ keys, ...saved, observe: true }, ALL],
  [{ keys, host: 'localhost' }, LOOPBACK],

  // Seeds that the socket cannot reach
  ...[LOOPBACK, 'localhost'].map((host) => [{ keys, host, seeds: '192.0.2.1, 192.0.2.2:7001' }, ADDRESS]),
  [{ host: LOOPBACK, seeds: '192.0.2.1', observe: true }, ADDRESS],
  [{ host: LOOPBACK, seeds: '[::1]:7001' }, ADDRESS],
  [{ host: '::1', seeds: LOOPBACK }, ADDRESS],
  [{ keys, host: ALL, seeds: 'fd00::1' }, ADDRESS],
  [{ keys, seeds: 'fd00::1' }, '::'],
  [{ keys, seeds: '[::1]:7001' }, '::'],
  [{ keys, seeds: 'fd00::1, 192.0.2.1' }, ALL],
  [{ keys, host: '::', seeds: '192.0.2.1' }, '::'],
  ...['192.0.2.1, 127.0.0.1:1', '192.0.2.1, api.internal', `192.0.2.1, ${OWN}`, ALL].map((some) => [
    { host: LOOPBACK, seeds: some },
    LOOPBACK,
  ]),
  [{ host: LOOPBACK, seeds: '192.0.2.1', advertise: { host: '10.0.0.9' } }, LOOPBACK],
  [{ host: LOOPBACK, seeds: '192.0.2.1', ...saved }, LOOPBACK],

  // Multicast
  [{ discover: 'machine', cluster: '' }, OPTIONS],
  [{ discover: 'machine', sealing: 'accept' }, OPTIONS],
  [{ discover: 'machine', keys, sealing: 'accept' }, OPTIONS],
  [{ discover: 'machine', before: addKey }, OPTIONS],
  [{ discover: 'machine', cluster: 'default' }, LOOPBACK],
  [{ discover: 'machine', keys }, LOOPBACK],
  [{ discover: 'machine', cluster: 'shop', observe: true }, LOOPBACK],
  [{ discover: 'lan', cluster: 'shop', keys, port: 7390 }, ALL],
]

export function titled(rows) {
  const shown = (_, value) => (typeof value === 'function' ? `${value.name}()` : value === keys ? 'a key' : value)
  return rows.map(([options, outcome]) => [JSON.stringify(options, shown), outcome, options])
}

/** Starts a member whose socket sends nothing. Throws what the constructor throws. */
export async function tryStart({ before, ...options }, hasRealNetwork = true) {
  const surroundings = new FakeSurroundings()
  const bound = new Promise((resolve) => {
    const bind = surroundings.bind.bind(surroundings)
    surroundings.bind = (given, handlers) => (resolve(given.host), bind(given, handlers))
  })
  const lookUp = async (host) => NAMES[host] ?? [host]
  const cluster = new Cluster(
    options,
    Object.assign(surroundings, { hasRealNetwork, lookUp, owns: (host) => host === OWN }),
  ).on('warning', () => {})
  before?.(cluster)
  let error
  const refused = cluster.start().then(
    () => bound,
    (thrown) => (error = thrown).code,
  )
  const outcome = await Promise.race([bound, refused])
  const { state } = cluster
  await cluster.close()
  return { outcome, error, state, sealing: cluster.keys.sealing, uncaught: surroundings.uncaughtErrors }
}
