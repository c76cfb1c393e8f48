/** The test suites of package.json. `--mode NAME` selects one, and `npm test` gets the first. */
import { defineConfig, type TestUserConfig } from 'vitest/config'
import { IS_FULL } from './full.ts'

/** The tests that compare a recorded file with what the code produces now. */
export const RECORDED: readonly string[] = [
  'package/public.slow.test.ts',
  'readme/picture.release.test.ts',
  'readme/readme.release.test.ts',
  'sim/pinned/pinned.slow.test.ts',
]

/** Tests use deprecated options and invalid delays on purpose. */
const PROVOKED_WARNINGS = [
  'ROLLCALL_DEPRECATED_EXPERT',
  'TimeoutOverflowWarning',
  'TimeoutNegativeWarning',
  'TimeoutNaNWarning',
]

const QUICK = '**/!(*.slow|*.release).test.ts'
const FIXED_SEED = 'test/fixed-seed.ts'

export const SUITES: Readonly<Record<string, TestUserConfig>> = {
  test: {
    include: [
      QUICK,
      // The convergence properties, and one example on real sockets.
      'properties/agreement.slow.test.ts',
      'properties/bounds.slow.test.ts',
      'scenarios/convergence.slow.test.ts',
      'examples/lease-udp.slow.test.ts',
    ],
    setupFiles: [FIXED_SEED],
  },
  quick: { include: [QUICK], setupFiles: [FIXED_SEED] },
  all: { include: ['**/!(*.release).test.ts'], setupFiles: IS_FULL ? [] : [FIXED_SEED] },
  record: { include: [...RECORDED], isolate: true, update: true, env: { UPDATE_TABLES: '1' } },
  scenarios: {
    include: ['scenarios/named/*.test.ts'],
    env: { ROLLCALL_SEEDS: process.env['ROLLCALL_SEEDS'] || '20' },
    disableConsoleIntercept: true,
    reporters: ['dot'],
  },
}

export default defineConfig(({ mode }) => {
  const suite = SUITES[mode]
  if (suite === undefined) throw new Error(`There is no suite "${mode}". Use one of ${Object.keys(SUITES).join(', ')}.`)
  return {
    test: {
      dir: 'test',
      testTimeout: 60_000,
      hookTimeout: 60_000,
      isolate: false,
      maxWorkers: '100%',
      reporters: ['minimal'],
      experimental: { fsModuleCache: true },
      execArgv: PROVOKED_WARNINGS.map((name) => `--disable-warning=${name}`),
      ...suite,
    },
  }
})
