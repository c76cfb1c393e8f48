/** What a test learns when it calls a program that has ended. */
import { join } from 'node:path'
import { describe, expect, it, vi } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { answersNode } from './hosts.ts'
import { project } from './projects.ts'

answersNode()

const RUNNING = "console.log('listening'); setInterval(() => {}, 1e6)"
const ABSENT = 'there is no service of m0: its process has ended'

async function started(code: string, restarts = false) {
  const entry = join(project({ 'entry.mjs': code }), 'entry.mjs')
  const sim = new Simulation<{ work(): Promise<void> }>({ seed: 1, members: 1, program: () => ({ entry, restarts }) })
  await sim.run(137)
  return sim
}

describe('A call to a program that ended unasked shows its exit and last output', () => {
  it.each([
    [
      "console.error('Cannot start:', new Error('SECRET is not set')); process.exit(1)",
      'exited with code 1 (stderr: Cannot start: Error: SECRET is not set)',
    ],
    ["console.log('nothing to do')", 'exited with code 0 (stdout: nothing to do)'],
    ["setTimeout(() => process.kill(process.pid, 'SIGTERM'), 7); await new Promise(() => {})", 'ended by SIGTERM'],
  ])('after %s', async (code, ending) => {
    await using sim = await started(code)
    const error = { code: 'SIMULATION_STATE', message: `${ABSENT}. It ${ending}` }
    await expect(sim.call('m0', () => {})).rejects.toMatchObject(error)
    expect(() => sim.service('m0')).toThrow(error.message)
  })

  it('after a crash that restarts accepts', async () => {
    // The restart warns.
    using _ = vi.spyOn(process, 'emitWarning').mockReturnValue()
    await using sim = await started("setTimeout(() => { throw new Error('planted') }, 7)", true)
    await expect(sim.call('m0', () => {})).rejects.toThrow(/It exited with code 1 \(stderr: .*planted/)
  })

  it('if it ends during the call', async () => {
    const work = "() => new Promise(() => setTimeout(() => { console.error('no disk'); process.exit(3) }, 7))"
    await using sim = await started(`${RUNNING}; export const work = ${work}`)
    await expect(sim.call('m0', ({ work }) => work())).rejects.toThrow(
      /before the call had settled\. It exited with code 3 \(stderr: no disk/,
    )
  })
})

it.each(['crash', 'exit', 'leave'] as const)("A call after the test's own %s quotes nothing", async (fault) => {
  await using sim = await started(RUNNING)
  sim[fault]('m0')
  await sim.run(137)
  await expect(sim.call('m0', () => {})).rejects.toMatchObject({ message: ABSENT })
})
