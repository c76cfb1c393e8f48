import { expect, it } from 'vitest'
import { run } from '../../package/packed.ts'
import { ROOT } from '../../repository.ts'

const FLAGS = '--ignoreConfig --noEmit --strict --skipLibCheck --module nodenext --types node'.split(' ')

it.each([[[]], [['--exactOptionalPropertyTypes']]])(
  'The payload of call has the type of calls, with the flags %j',
  { timeout: 120_000 },
  async (flags) => {
    const args = ['node_modules/typescript/bin/tsc', ...FLAGS, ...flags, 'test/sim/search/payload-types.ts']
    expect(await run(ROOT, process.execPath, ...args)).toMatchObject({ code: 0, out: '' })
  },
)
