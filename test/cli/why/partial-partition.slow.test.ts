import { expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { IS_FULL } from '../../full.ts'
import { ORDINARY_KEY, ordinaryOptions, podNames } from '../../ordinary.ts'
import { askHistory, askWhy, OPERATOR, OPERATOR_OPTIONS } from '../../programs/why/ask.ts'

it.each([[7, 3, 3], [7, 1, 1], ...(IS_FULL ? [[50, 24, 25]] : [])])(
  'why explains a partial partition of %i members, %i against %i, until the repair',
  async (size, one, other) => {
    const names = podNames(size)
    const [bridge, near, far] = [names[0], names.slice(-one - other, -other).sort(), names.slice(-other).sort()]
    await using sim = new Simulation({
      seed: size,
      members: names,
      checks: false,
      options: (host) => (host === OPERATOR ? OPERATOR_OPTIONS : ordinaryOptions(host)),
    })
    await sim.runUntil(() => sim.converged(), { withinMs: 30_000 })
    sim.add(OPERATOR)
    await sim.run(3170)
    const why = (name, seed = bridge) => askWhy(sim, name, [seed], ORDINARY_KEY)
    const history = async () => (await askHistory(sim, [bridge], ORDINARY_KEY)).text
    const marks = () => names.reduce((sum, name) => sum + sim.cluster(name).stats().indirect, 0)

    sim.cut(near, far)
    sim.cut(far, near)
    while (marks() < 2 * one * other && sim.now < 300_000) await sim.run(4130)
    const onBridge = await why(far[0])
    expect(onBridge.partialPartition).toMatchObject({ unreachableFrom: near, cannotReach: near })
    expect(onBridge.survey.brokenLinks).toHaveLength(2 * one * other)
    expect(onBridge.text).toMatch(
      /partial partition.*\n.*cannot reach it.*\nIt cannot reach.*\nCause.*keys.*\nRemedy.*keys/,
    )
    expect(onBridge.text).not.toContain('No incident')
    expect((await why(bridge)).partialPartition).toBeUndefined()
    for (const text of [(await why(bridge)).text, await history()]) expect(text).toMatch(/^The cluster has a partial/)

    sim.cut([OPERATOR], far)
    expect((await why(far[0], near[0])).partialPartition).toMatchObject({ unreachableFrom: near, cannotReach: [] })
    expect((await why(near[0], near[0])).partialPartition).toMatchObject({ unreachableFrom: [], cannotReach: far })

    sim.heal()
    await sim.run(11_300)
    expect((await why(far[0])).text + (await history())).not.toMatch(/partial|cannot reach/)
    expect(await history()).toMatch(/repaired\slink\smay\sleave\sno\srecord/)
  },
)
