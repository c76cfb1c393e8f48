/** `members` and `watch` show who is leaving. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { ORDINARY_KEY } from '../ordinary.ts'
import { Operator, PEER, SEED, THIRD } from './loss/operator.ts'

beforeEach(() => void vi.stubEnv('ROLLCALL_KEY', ORDINARY_KEY))
afterEach(() => void vi.unstubAllEnvs())

/** The third member leaves after that time, with a handler that runs for 4 s. */
function drainAfter({ sim }: Operator, ms: number): void {
  sim.cluster(THIRD).on('message', () => new Promise((resolve) => sim.at(sim.now + ms + 4000, resolve)))
  sim.cluster(PEER).send(THIRD, 'work')
  sim.at(sim.now + ms, () => sim.leave(THIRD))
}

it('members marks a member that drains, also in JSON', async () => {
  await using operator = await Operator.beside()
  drainAfter(operator, 50)
  await operator.sim.run(100)
  const { output } = await operator.run(['members'])
  expect(output.match(/^.*leaving.*$/gm)).toEqual([expect.stringMatching(`^${THIRD} +\\S+ +alive,leaving `)])
  const { members } = JSON.parse((await operator.run(['members', '--json'])).output)
  expect(Object.fromEntries(members.map(({ name, leaving }) => [name, leaving]))).toEqual({
    [SEED]: undefined,
    [PEER]: undefined,
    [THIRD]: true,
  })
})

async function watchedLines(drainsAfterMs: number, ...flags: string[]): Promise<string[]> {
  await using operator = await Operator.beside()
  drainAfter(operator, drainsAfterMs)
  await operator.sim.run(100)
  operator.sim.at(operator.sim.now + 12_000, () => operator.interruption.abort())
  return (await operator.run(['watch', ...flags])).output.trimEnd().split('\n')
}

it('watch shows the drain, and then the leave', async () => {
  expect((await watchedLines(2000)).filter((line) => /^\d\d:/.test(line))).toEqual([
    expect.stringMatching(`update +${THIRD} +\\S+ +leaving$`),
    expect.stringMatching(`leave \\(left\\) +${THIRD} +\\S+$`),
  ])
  expect((await watchedLines(2000, '--json')).map((line) => JSON.parse(line))).toMatchObject([
    { type: 'update', member: { name: THIRD, leaving: true } },
    { type: 'leave', reason: 'left' },
  ])
})

it('watch marks a member that was leaving before it began', async () => {
  expect((await watchedLines(50)).join('\n')).toMatch(new RegExp(`^3 members: [^:]*${THIRD}\\s+\\(leaving\\)`))
})
