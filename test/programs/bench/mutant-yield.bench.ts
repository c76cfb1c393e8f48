/**
 * Which kind of scenario catches the protocol's mutants fastest. This decides the defaults of `checkProperty`.
 * Run it alone: `npx vitest bench --run --dir test yield`.
 */
import { bench } from 'vitest'
import { MUTANTS, withMutant } from '../../sim/mutants/mutants.ts'

const CPU_MS_EACH = 2000
const ONCE = { iterations: 1, time: 0, warmupIterations: 0, warmupTime: 0, throws: true }

const cpuMs = () => (process.cpuUsage().user + process.cpuUsage().system) / 1000

async function generators() {
  const { resolveProperty } = await import('../../../sim/search/options.ts')
  const { generateScenario } = await import('../../sim/plans.ts')
  const { drawScenario } = await import('../../../sim/scenario/draw.ts')
  const property = (options: object) => (seed: number) => generateScenario(resolveProperty(options), seed)
  const swarm = (constraints: object) => (seed: number) => drawScenario(seed, { membersAtMost: 5, ...constraints })
  return {
    'property: defaults': property({}),
    'property: all encrypted': property({ sealed: true }),
    'property: faults for up to 10 min': property({ lengthAtMostMs: 600_000 }),
    'all fault kinds: up to 12 s, unencrypted': swarm({ lengthAtMostMs: 12_000, sealed: false }),
    'all fault kinds: up to 10 min, encrypted': swarm({ sealed: true }),
  }
}

bench(
  'mutants caught',
  async () => {
    const rows: Record<string, { scenarios: number; catches: number; mutants: number }> = {}
    for (const mutant of MUTANTS) {
      await withMutant(mutant, async () => {
        const { play } = await import('../../../sim/play/play.ts')
        const kinds = Object.entries(await generators())
        // The freshly loaded code is compiled first, or the first kind would pay for that.
        for (const untilMs = cpuMs() + CPU_MS_EACH; cpuMs() < untilMs;)
          for (const [, generate] of kinds) await play(generate(0))
        for (const [name, generate] of kinds) {
          const row = (rows[name] ??= { scenarios: 0, catches: 0, mutants: 0 })
          const [before, untilMs] = [row.catches, cpuMs() + CPU_MS_EACH]
          for (let seed = 1; cpuMs() < untilMs; seed++, row.scenarios++)
            if (!(await play(generate(seed))).outcome.ok) row.catches++
          if (row.catches > before) row.mutants++
        }
      })
    }
    console.log(`${MUTANTS.length} mutants, ${CPU_MS_EACH} ms of CPU each`)
    console.table(rows)
  },
  ONCE,
)
