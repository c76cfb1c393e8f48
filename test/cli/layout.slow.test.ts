/** How the commands look without a terminal, as under `kubectl exec`. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { ORDINARY_KEY } from '../ordinary.ts'
import { Operator, PEER, THIRD } from './loss/operator.ts'

beforeEach(() => void vi.stubEnv('ROLLCALL_KEY', ORDINARY_KEY))
afterEach(() => void vi.unstubAllEnvs())

it.each(['crashed', 'split'])(
  'why, history and the removals fit 80 columns, in a cluster that has %s',
  async (state) => {
    await using operator = await Operator.beside({ state })
    const why = await operator.run(['why', THIRD])
    const history = await operator.run(['history'])
    const [, removals] = (await operator.run(['members'])).output.split('\n\n')
    for (const text of [why.output, history.output, removals]) {
      expect(text).toContain(THIRD)
      expect(text).not.toContain('port-closed')
      expect(text.split('\n').filter((line) => line.length > 80)).toEqual([])
    }
  },
)

it('watch keeps the addresses of short and long names in one column', async () => {
  await using operator = await Operator.beside()
  const { sim } = operator
  sim.at(sim.now + 3000, () => sim.add('db'))
  sim.at(sim.now + 5000, () => sim.leave(PEER))
  sim.at(sim.now + 7000, () => operator.interruption.abort())
  const events = (await operator.run(['watch'])).output.match(/^\d\d:.*/gm)
  expect(events).toEqual([expect.stringMatching(/ join +db /), expect.stringContaining(PEER)])
  expect(new Set(events.map((line) => line.search(/ \d+\.\d+\./))).size).toBe(1)
})

it.each(['members', 'why'])('a bare %s says in a whole sentence what to give it', async (command) => {
  vi.stubEnv('ROLLCALL_SEEDS', '')
  await using operator = await Operator.beside()
  expect(await operator.run([command], [])).toMatchObject({
    status: 'usage',
    errors: expect.stringMatching(/^Give .* such as .*\.\n$/),
  })
})
