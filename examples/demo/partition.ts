/** The last scene: the same five members in the simulator, where the network can be split. */
import { eventLine } from './description.ts'
import { ALL, type Scene, Unseen, VIEWER } from './stage.ts'

const SIDES: readonly (readonly string[])[] = [
  ['api', 'web', 'jobs'],
  ['mail', 'auth'],
]
const APART_MS = 30_000
const TOGETHER_MS = 10_000

export const partition: Scene = {
  name: 'partition',
  text: 'The five run again in rollcall/sim, on a virtual network and in virtual time.',
  check: 'Each side listed only itself, and all five list each other again.',
  async play({ say, sabotaged }) {
    const { Simulation } = await import('rollcall/sim')
    await using sim = new Simulation({ seed: 1, members: [...ALL] })
    await sim.runUntil(() => sim.converged())
    const begunAt = sim.now
    const note = (text: string): void => say(sim.now - begunAt, text)
    sim.on('leave', (host, { name }, reason) => host === VIEWER && note(eventLine('leave', name, reason)))
    sim.on('join', (host, { name }) => host === VIEWER && note(eventLine('join', name, 'reachable again')))
    sim.on('warning', () => {}) // a partition causes some

    const expectLists = (sides: typeof SIDES): void => {
      const wrong = sides.flatMap((side) =>
        side
          .filter((name) => namesOf(sim.cluster(name).members()) !== side.toSorted().join())
          .map((name) => ({ name, side })),
      )
      if (wrong.length > 0)
        throw new Unseen(wrong.map(({ name, side }) => `${name} did not see exactly ${side.join(', ')}`))
    }

    note(`The network splits: ${SIDES.map((side) => side.join(', ')).join(' | ')}`)
    // Sabotage: the network stays whole.
    if (!sabotaged) sim.partition(...SIDES)
    await sim.run(APART_MS)
    expectLists(SIDES)

    note('The network heals.')
    sim.heal()
    await sim.run(TOGETHER_MS)
    expectLists([ALL])
  },
}

function namesOf(members: readonly { readonly name: string }[]): string {
  return members.map(({ name }) => name).join()
}
