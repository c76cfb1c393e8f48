/** The commands judge a cluster behind published ports by what its members reach, wherever they run. */
import { expect, it } from 'vitest'
import { omittedBy, unreachedLines } from '../../src/cli/survey/unreached.ts'
import { survey } from '../../src/cli/survey/survey.ts'
import { resolveOptions } from '../../src/cluster/options.ts'
import { sample } from '../full.ts'
import { ORDINARY_KEY } from '../ordinary.ts'
import { OPERATOR } from '../programs/why/ask.ts'
import { published, Site } from '../runtime/mistakes/site.ts'

function surveyOf({ sim }: Site, seeds, host = OPERATOR, surroundings = sim.surroundingsOf(host)) {
  const { cluster, keys } = resolveOptions({ keys: ORDINARY_KEY })
  const options = { cluster, keys, patienceMs: 1500, surroundings }
  const addresses = seeds.map(({ host, port }) => [{ host, port }])
  return sim.settle(survey(addresses, options))
}

/** Only the first `machines` share a cluster, and none sets `advertise`. */
async function withoutAdvertise(machines, more = {}) {
  const options = ({ machine }, { tasks }) => {
    const seeds = tasks.filter((task) => task.machine < machines).map(published)
    return machine < machines ? { advertise: undefined, seeds, ...more } : { seeds: [] }
  }
  const site = await new Site({ seed: 1, perMachine: 2, start: 'in turn', options }).start()
  await site.sim.run(53_700)
  const namesOn = (machine) => site.tasks.flatMap((task) => (task.machine === machine ? task.name : [])).sort()
  return Object.assign(site, { namesOn })
}

it.each(sample([{}, { profile: 'wan' }, { profile: 'fast' }], 2))(
  'names the sides from inside and outside (%j)',
  async (options) => {
    await using site = await withoutAdvertise(2, options)
    for (const host of [OPERATOR, site.tasks[0].name]) {
      const { sides } = await surveyOf(site, site.seeds, host)
      expect(new Set(sides)).toEqual(new Set([site.namesOn(0), site.namesOn(1)]))
    }
  },
)

it.each(['published', 'advertised'])(
  'names the peers that one seed lists and does not reach, at its %s address',
  async (address) => {
    await using site = await withoutAdvertise(2)
    const [seed] = site.seeds
    const { listed, unreached = [] } = await (address === 'published'
      ? surveyOf(site, [seed])
      : surveyOf(site, [site.sim.cluster(seed.name).self], site.tasks[1].name))
    const others = listed.filter(({ name }) => site.namesOn(1).includes(name))
    expect(others).not.toEqual([])
    expect(new Set(unreached)).toEqual(
      new Set(others.map(({ name, address }) => ({ from: seed.name, to: name, address }))),
    )
    expect(unreachedLines(unreached).join('\n')).toMatch(/cannot reach .*:7390\)\nRemedy: .*advertise\.host/)
  },
)

it('names the sides although each timer of the command fires 110 ms late', async () => {
  await using site = await withoutAdvertise(2)
  const prompt = site.sim.surroundingsOf(OPERATOR)
  const timer = (ms, ...rest) => prompt.timer(ms + 110, ...rest)
  const starved = new Proxy(prompt, { get: (_, key) => (key === 'timer' ? timer : prompt[key]?.bind?.(prompt)) })
  const { sides } = await surveyOf(site, site.seeds, OPERATOR, starved)
  expect(new Set(sides)).toEqual(new Set([site.namesOn(0), site.namesOn(1)]))
})

it.each([0, 0.1])('does not call a whole cluster split from outside (loss: %d)', async (loss) => {
  await using site = await withoutAdvertise(1)
  const [one, other] = site.namesOn(0)
  site.sim.link(one, other, { loss })
  site.sim.link(other, one, { loss })
  for (let round = 0; round < 10; round++) {
    const found = await surveyOf(site, site.tasks.slice(0, 2))
    expect([found.sides, found.unreached]).toEqual([undefined, undefined])
  }
})

it('does not take a broken link between two seeds for a split', async () => {
  const options = ({ machine }, { tasks }) =>
    machine === 0 ? { advertise: undefined, seeds: tasks.slice(0, 3).map(published) } : { seeds: [] }
  await using site = await new Site({ seed: 1, perMachine: 3, start: 'together', options }).start()
  const [one, other] = site.tasks
  await site.sim.run(9700)
  site.sim.cut([one.name], [other.name], { both: true })
  await site.sim.run(31_300)
  const { sides, unreached, brokenLinks } = await surveyOf(site, [one, other])
  expect([sides, unreached]).toEqual([undefined, undefined])
  expect(brokenLinks).toContainEqual(expect.objectContaining({ from: one.name, to: other.name }))
})

it('names the seeds that an observer outside leaves out', async () => {
  await using site = await withoutAdvertise(1)
  const [seed, other] = site.tasks
  const observer = { member: (name) => (name === other.name ? site.sim.cluster(name).self : undefined) }
  expect(omittedBy(observer, await surveyOf(site, [seed, other]))).toEqual([seed.name])
})
