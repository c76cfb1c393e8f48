import { expect, it } from 'vitest'
import { run } from '../../package/packed.ts'
import { ROOT } from '../../repository.ts'

const FILES = [
  'test/sim/search/payload-types.ts',
  'test/sim/search/cluster-types.ts',
  'test/features/objects/types.ts',
  'test/features/tasks/types.ts',
]
const FLAGS = '--ignoreConfig --noEmit --strict --skipLibCheck --module nodenext --types node'.split(' ')

it.each([[[]], [['--exactOptionalPropertyTypes']]])(
  'The types of payloads, clusters, objects and tasks are inferred, with the flags %j',
  { timeout: 120_000 },
  async (flags) => {
    const args = ['node_modules/typescript/bin/tsc', ...FLAGS, ...flags, ...FILES]
    expect(await run(ROOT, process.execPath, ...args)).toMatchObject({ code: 0, out: '' })
  },
)
