/** After each ordinary mistake in its set-up, a cluster is whole or says why it is not. A full run has all layouts, and 20 seeds. */
import { describe, expect, it } from 'vitest'
import { prometheusText } from '../../../src/index.ts'
import { IS_FULL, sample } from '../../full.ts'
import { FIRST_SEED } from '../../seeds.ts'
import { published, Site } from './site.ts'

const WARNED_WITHIN_MS = 180_000
const STEP_MS = 4500

const SEEDS = IS_FULL ? Array.from({ length: 20 }, (_, index) => FIRST_SEED + index) : [1]

const LAYOUTS = [2, 1].flatMap((perMachine) => ['together', 'in turn'].map((start) => ({ perMachine, start })))

const EVERYWHERE = ['every machine', () => true]
const AT_A_SEED = ["a seed's machine", ({ machine }) => machine === 0]
const ELSEWHERE = ['a machine without a seed', ({ machine }) => machine === 2]
const ANYWHERE = [EVERYWHERE, AT_A_SEED, ELSEWHERE]

/** A correct cold start gives it too, so it does not count. */
const COLD_START = /^no seed has sent its member list yet/

const NEW_WARNINGS = /keeps replying at the seed|keeps reporting|seeds is empty|has still not joined/

/** What is wrong, where, and the words that name the cause. Without `options`, the firewall is closed. */
const MISTAKES = [
  {
    mistake: 'no advertise',
    places: ANYWHERE,
    cause: /set advertise\.host/,
    options: () => ({ advertise: undefined }),
  },
  {
    mistake: "the container's port advertised",
    places: ANYWHERE,
    cause: /advertise\.port|both advertise the same address/,
    options: ({ host }) => ({ advertise: { host } }),
  },
  {
    mistake: 'a loopback host',
    places: ANYWHERE,
    cause: /loopback address|is bound to 127\.0\.0\.1/,
    options: () => ({ host: '127.0.0.1' }),
  },
  {
    mistake: 'a loopback host without advertise',
    places: ANYWHERE,
    cause: /loopback address|is bound to 127\.0\.0\.1/,
    options: () => ({ host: '127.0.0.1', advertise: undefined }),
  },
  { mistake: 'empty seeds', places: ANYWHERE, cause: /seeds is empty/, options: () => ({ seeds: '' }) },
  {
    mistake: 'a wrong seed port',
    places: ANYWHERE,
    cause: /:8080: no answer[^]*the address is wrong/,
    options: (_, { seeds }) => ({ seeds: seeds.map(({ host }) => `${host}:8080`) }),
  },
  {
    mistake: 'a wrong key',
    places: [AT_A_SEED, ELSEWHERE],
    cause: /other keys/,
    options: () => ({ keys: Buffer.alloc(32, 7) }),
  },
  { mistake: 'no key', places: [AT_A_SEED, ELSEWHERE], cause: /the same keys/, options: () => ({ keys: [] }) },
  {
    mistake: 'a wrong cluster name',
    places: [AT_A_SEED, ELSEWHERE],
    cause: /another cluster/,
    options: () => ({ cluster: 'staging' }),
  },
  { mistake: 'a closed firewall', places: ANYWHERE, cause: /UDP is blocked|allow inbound UDP|UDP passes|firewall/ },
]

const ROWS = MISTAKES.flatMap(({ places, ...row }) => places.map(([place, isWrong]) => ({ ...row, place, isWrong })))

/** The expression of the alert in examples/alerts.yml. */
function firesClusterSplit({ tasks, sim }: Site) {
  const listedBy = ({ name }) =>
    [
      ...prometheusText(sim.cluster(name).stats()).matchAll(
        /^rollcall_members\{.*state="(?:alive|suspect)".*\} (\d+)$/gm,
      ),
    ]
      .map(([, count]) => Number(count))
      .reduce((sum, count) => sum + count)
  return Math.max(...tasks.map(listedBy)) < tasks.length
}

describe.each(sample(LAYOUTS))('With $perMachine on each machine, started $start,', (layout) => {
  it.each(ROWS)('$mistake on $place is harmless or named', async ({ options, isWrong, cause }) => {
    const wrong = options ? { options: (task, site) => isWrong(task) && options(task, site) } : { isClosed: isWrong }
    for (const seed of SEEDS) {
      await using site = await new Site({ ...layout, ...wrong, seed }).start()
      const told = () => site.warnings.map(({ message }) => message).filter((message) => !COLD_START.test(message))
      const isNamed = () => told().some((message) => cause.test(message))
      while (!isNamed() && site.sim.now + STEP_MS <= WARNED_WITHIN_MS) await site.sim.run(STEP_MS)
      expect(isNamed() || site.isWhole, `seed ${seed}:\n${[...new Set(told())].join('\n')}`).toBe(true)
    }
  })

  // Other warnings may name this mistake too, but only on some machines, and only with some luck.
  it.each(MISTAKES.slice(0, 2))('$mistake on every machine is named on every machine', async ({ options, cause }) => {
    for (const seed of SEEDS) {
      await using site = await new Site({ ...layout, options, seed }).start()
      const isNamedTo = ({ name }) => site.warnings.some((one) => one.name === name && cause.test(one.message))
      const untold = () => [0, 1, 2].filter((at) => !site.tasks.some((task) => task.machine === at && isNamedTo(task)))
      while (untold().length > 0 && site.sim.now + STEP_MS <= WARNED_WITHIN_MS) await site.sim.run(STEP_MS)
      expect(site.isWhole ? [] : untold(), `seed ${seed}`).toEqual([])
    }
  })

  it.each([
    ['unset seeds', () => ({ seeds: undefined })],
    [
      'seeds on its own machine only',
      ({ machine }, { tasks }) => ({ seeds: tasks.filter((task) => task.machine === machine).map(published) }),
    ],
  ])('no member can know of %s, and ClusterSplit fires', async (_, options) => {
    for (const seed of SEEDS) {
      await using site = await new Site({ ...layout, options, seed }).start()
      await site.sim.run(STEP_MS)
      expect(firesClusterSplit(site), `seed ${seed}`).toBe(true)
    }
  })

  it.each([
    ['two seeds', () => ({})],
    ['all as seeds', (_, { tasks }) => ({ seeds: () => tasks.map(published) })],
    ['a spare seed', (_, { seeds }) => ({ seeds: [...seeds.map(published), '192.0.2.9:20001'].join() })],
  ])('a correct set-up with %s is whole, and gives none of these warnings', async (_, options) => {
    for (const seed of SEEDS) {
      await using site = await new Site({ ...layout, options, seed }).start()
      await site.sim.run(WARNED_WITHIN_MS)
      expect(
        site.warnings.filter(({ message }) => NEW_WARNINGS.test(message)),
        `seed ${seed}`,
      ).toEqual([])
      expect([site.isWhole, firesClusterSplit(site)], `seed ${seed}`).toEqual([true, false])
    }
  })
})
