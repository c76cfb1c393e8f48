/** The explorer's command line. */
import { describe, expect, it } from 'vitest'
import { run } from '../package/packed.ts'
import { ROOT } from '../repository.ts'

const node = (words: string) => run(ROOT, process.execPath, ...words.split(' '))
const explorer = (flags: string) => node(`dist/test/explorer/main.js --set-ups young ${flags}`)

describe('The explorer', () => {
  it('plays each run in exactly one shard', async () => {
    const injected = async (shard: string): Promise<number> => {
      const { out } = await explorer(`--operations leave --sizes 2 --shard ${shard}`)
      // Each shard also plays the run without a fault.
      return Number(/^0 of (\d+) runs failed/m.exec(out)?.[1]) - 1
    }
    const all = await injected('1/1')
    expect(all).toBeGreaterThan(0)
    expect((await injected('1/2')) + (await injected('2/2'))).toBe(all)
  })

  it.each([
    ['--faults dorp', '--faults takes drop, '],
    ['--sizes 1', '--sizes takes whole numbers from 2'],
    ['--shard 3/2', '--shard takes whole numbers from 3'],
    ['--replay 1:drop', '--replay needs one set-up, operation, size and seed'],
    ['--operations leave --sizes 2 --replay 999:drop', 'The run ended before packet 999'],
  ])('refuses %s', async (flags, message) => {
    expect(await explorer(flags)).toMatchObject({ code: 2, errors: expect.stringContaining(message) })
  })
})
