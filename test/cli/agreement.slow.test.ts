/** What the commands print about hidden, lossy, removed and refused members. */
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { ORDINARY_KEY, ordinaryOptions, podNames } from '../ordinary.ts'
import { askHistory, askWhy, OPERATOR, OPERATOR_OPTIONS } from '../programs/why/ask.ts'
import { Operator, PEER, SEED, THIRD } from './loss/operator.ts'

async function started(members, options = (_name) => ({})) {
  const sim = new Simulation({
    seed: 1,
    members,
    checks: false,
    options: (host) =>
      host === OPERATOR ? OPERATOR_OPTIONS : { ...ordinaryOptions(host), seeds: [members[0]], ...options(host) },
  })
  onTestFinished(() => sim[Symbol.asyncDispose]())
  await sim.run(3000)
  sim.add(OPERATOR)
  await sim.run(1000)
  const why = (name) => askWhy(sim, name, [members[0]], ORDINARY_KEY)
  const history = async () => (await askHistory(sim, [members[0]], ORDINARY_KEY)).text.replaceAll(/\s+/g, ' ')
  return { sim, why, history }
}

describe('A hidden member', () => {
  it.each([false, true])(
    'is named with who hides it and the option, until it is listed (thread: %s)',
    async (thread) => {
      const readMetadata = (raw) => ({ role: raw.role.trim() })
      const admit = ({ metadata }) => metadata.role !== undefined
      const options = { a: { readMetadata }, b: { readMetadata }, c: { admit }, new: { metadata: {} } }
      const { sim, why, history } = await started(['a', 'b', 'c', 'd', 'new'], (name) => ({ thread, ...options[name] }))
      for (const text of [(await why('new')).text, await history()]) {
        expect(text).toMatch(/a and b hide new, by the option `readMetadata`\s+c hides new, by the option `admit`/)
        expect(text).not.toContain('No incident')
      }
      expect((await why('c')).hidden).toEqual([{ name: 'new', by: 'c', option: 'admit' }])
      expect((await why('d')).text).toMatch(/^d is listed. No incident/)

      await sim.settle(sim.cluster('new').setMetadata({ role: 'api' }))
      await sim.run(1000)
      expect((await why('new')).text + (await history())).not.toMatch(/hid/)
    },
  )

  it('is found among many that the youngest of 50 members hides', async () => {
    const names = podNames(50)
    const picky = names.at(-1)
    const { why } = await started(names, (name) => (name === picky ? { admit: () => false } : {}))
    for (const name of [names[1], names[25], names[48]])
      expect((await why(name)).hidden).toEqual([{ name, by: picky, option: 'admit' }])
  })
})

it('why and history name a host that loses packets, until it has recovered', async () => {
  const { sim, why, history } = await started(['a', 'b', 'c', 'd', 'e'])
  const lose = (loss) => {
    for (const peer of ['a', 'b', 'c', 'd', OPERATOR]) {
      sim.link(peer, 'e', { loss })
      sim.link('e', peer, { loss })
    }
  }
  lose(0.3)
  await sim.run(180_000)
  for (const text of [(await why('e')).text, (await why('b')).text, await history()])
    expect(text).toMatch(/^e is losing packets: [3-6]\d % of its latest round trips failed.*\sRemedy/)
  lose(0)
  await sim.run(180_000)
  expect((await why('e')).text + (await history())).not.toContain('losing')
})

describe('history', () => {
  it.each([
    ['wrong-key', { keys: ['cd'.repeat(32)] }],
    ['wrong-cluster', { cluster: 'other' }],
  ])('shows a process that is refused for %s, until it has joined', async (cause, mistake) => {
    let wrong = {}
    const { sim, history } = await started(['a', 'b', 'c'], (name) => (name === 'c' ? wrong : {}))
    const { address } = sim.cluster('c').self
    sim.leave('c')
    await sim.run(1000)
    wrong = mistake
    sim.restart('c')
    for (const ms of [2000, 900_000]) {
      await sim.run(ms)
      expect(await history()).toMatch(
        new RegExp(`${address}, the last address of c, was refused by a .* ago \\(${cause}\\)`),
      )
    }
    sim.crash('c')
    wrong = {}
    sim.restart('c')
    await sim.run(2000)
    expect(await history()).not.toContain('refused')
  })

  it('shows a process whose name is taken, and forgets it', async () => {
    const { sim, history } = await started(['a', 'b'], (name) => (name === 'twin' ? { name: 'b' } : {}))
    sim.add('twin')
    await sim.run(5000)
    expect(await history()).toMatch(/, as b, was refused by a .*\(name-taken\)/)
    await sim.run(400_000)
    expect(await history()).not.toContain('refused')
  })
})

describe('members', () => {
  beforeEach(() => void vi.stubEnv('ROLLCALL_KEY', ORDINARY_KEY))
  afterEach(() => void vi.unstubAllEnvs())

  const rowsOf = ({ output }, name) => output.split('\n').filter((line) => line.startsWith(name))

  it.each([
    ['crashed', 'killed or firewalled'],
    ['vanished', 'no-reply'],
  ])('shows a member that has %s once, and why calls it no member', async (state, cause) => {
    await using operator = await Operator.beside({ state })
    expect(rowsOf(await operator.run(['members']), THIRD)).toEqual([expect.stringMatching(`ago +${cause}$`)])
    const { text } = await operator.run(['why', 'nobody'])
    expect(text).toContain(`The members are ${[PEER, SEED].join(' and ')}.`)
  })

  it('says who has removed a member that still runs', async () => {
    await using operator = await Operator.beside({ state: 'split' })
    const removedBy = [PEER, SEED]
    const run = await operator.run(['members'])
    expect(rowsOf(run, THIRD)).toHaveLength(1)
    expect(run.text).toMatch(new RegExp(`${THIRD} .* ago cut-off still runs; removed by ${removedBy.join(' and ')}`))
    const { removals } = JSON.parse((await operator.run(['members', '--json'])).output)
    expect(removals).toMatchObject([{ name: THIRD, removedBy }])
  })
})
