import { expect, it } from 'vitest'
import { Cluster } from '../../src/index.ts'
import { ORDINARY_KEY } from '../ordinary.ts'
import { builtSurroundings } from './thread/built-thread.ts'
import {
  addKey,
  ADDRESS,
  ALL,
  KEY,
  LOCAL_ROWS,
  LOOPBACK,
  NO_SEED,
  requireKey,
  titled,
  tryStart,
} from './start-table.ts'

const values = (name, ...given) => [{}, ...given.map((value) => ({ [name]: value }))]

const AXES = [
  [...values('keys', [], ORDINARY_KEY, async () => ORDINARY_KEY), { before: addKey }, { before: requireKey }],
  values('sealing', 'accept'),
  values('host', LOOPBACK, '::1', 'localhost', 'api.internal', ALL, '::'),
  values('port', 0),
  values('advertise', { host: '10.0.0.9' }),
  values('seeds', '', [], LOOPBACK, 'api.internal', () => []),
  [{}, { cluster: 'shop', seedsFile: 'peers.json' }, { observe: true }],
]

it('lets no combination of options run open or alone by omission, and refuses no other', async () => {
  const all = AXES.reduce((some, axis) => some.flatMap((options) => axis.map((more) => ({ ...options, ...more }))))
  for (const options of all) {
    const { outcome, sealing } = await tryStart(options)
    const { host, port, advertise, seeds, seedsFile, observe } = options
    const isOpen = sealing === 'accept' && options.sealing === undefined
    const hasSeeds = typeof seeds === 'function' || seeds?.length > 0
    const isLocal = (seeds === LOOPBACK || (!hasSeeds && port === 0)) && !seedsFile && !advertise
    const bound = { localhost: LOOPBACK, 'api.internal': '10.0.0.9' }[host] ?? host
    const wanted = bound ?? (isOpen && isLocal ? LOOPBACK : ALL)
    const isOnNetwork = wanted !== LOOPBACK && wanted !== '::1'
    const isAlone = !hasSeeds && (observe || (isOnNetwork && port !== 0 && !Array.isArray(seeds)))
    const isApart = wanted === '::1' && seeds === LOOPBACK && !seedsFile && !advertise
    const expected = isOpen && isOnNetwork ? KEY : isAlone ? NO_SEED : isApart ? ADDRESS : wanted
    if (outcome !== expected) expect({ options, outcome }).toEqual({ options, outcome: expected })
  }
  expect(all).toHaveLength(6048)
})

it.each(titled(LOCAL_ROWS))(
  'start() with a real thread and %s gives %s',
  async (_, outcome, { before, ...options }) => {
    await using cluster = new Cluster({ ...options, thread: true }, builtSurroundings()).on('warning', () => {})
    before?.(cluster)
    const started = cluster.start().then(() => cluster.self.host)
    expect(await started.catch(({ code }) => code)).toBe(outcome)
  },
)
