/** Programs that use `rollcall/sim`, by the release that they were written for. */
import { type Release, sourceOf } from './builds.ts'

const VALIDATED = `
  import { Cluster } from 'rollcall'
  import { Simulation } from 'rollcall/sim'
  const sim = new Simulation({ seed: 1, options: () => ({ readMetadata: (raw: unknown) => raw as { http: number } }) })`

/** Lines of 0.5 that cannot compile where the types of validators are inferred, and their replacements on the upgrade page. */
export const SUPERSEDED = [
  ["const all = [sim.cluster('m0')]", "const all: Cluster[] = [sim.cluster('m0')]", '; all.push(new Cluster())'],
  ["sim.cluster('m0').self.metadata as string", "sim.cluster('m0').self.metadata as unknown as string", ''],
].map(([before, now, rest]) => ({ before, now, program: (line: string) => `${VALIDATED}\n${line}${rest}` }))

/** Programs of 0.5 that 0.6 rejects, with its error. */
export const RESTORED = [
  {
    title: 'an exported helper that returns a cluster',
    error: /cannot be named .*TestedCluster/,
    program: `
      import 'rollcall'
      import { Simulation } from 'rollcall/sim'
      export const first = (sim: Simulation) => sim.cluster('m0')`,
  },
  {
    title: 'an exported instance of checkProperty',
    error: /cannot be named/,
    program: `
      import { checkProperty } from 'rollcall/sim'
      export const check = checkProperty<number>`,
  },
  {
    title: 'converged as a callback',
    error: /has no properties in common/,
    program: `
      import { checkProperty, Simulation } from 'rollcall/sim'
      declare const sim: Simulation
      const converged = sim.converged.bind(sim)
      sim.always('converged', converged)
      const result: boolean = await sim.run(1).then(converged)
      await checkProperty({ invariants: { converged }, finally: { converged }, sometimes: { converged } })`,
  },
]

/** The release's own test of inferred types, and the uses of `converged`. */
function clusterTypes(release: Release): string {
  return `${sourceOf(release, 'test/sim/search/cluster-types.ts')}
    const stub: Pick<Simulation, 'converged'> = { converged: (given) => given?.perSide === true }
    const perSide = (...given: Parameters<Simulation['converged']>): boolean | undefined => given[0]?.perSide
    sim.converged.bind(sim)({ perSide: true })
    sim.converged.call(sim, { perSide: true })
    // @ts-expect-error
    sim.converged({ perside: true })`
}

const SIMULATION_OF_0_5 = `
    import { checkProperty, Simulation } from 'rollcall/sim'
    import type { FaultKind, PlayOptions, PropertyFault, PropertyOptions, SimulationOptions } from 'rollcall/sim'
    type Meta = { http: number }
    const read = (raw: unknown) => raw as Meta
    const options = () => ({ readMetadata: read, readMessage: read, readPresence: read })
    const sim = new Simulation({
      seed: 1,
      options,
      service: ({ cluster }) => void cluster.on('message', (message) => message.data as string),
    })
    const cluster = sim.cluster('m0')
    cluster.on('message', ({ data }) => data as string).once('message', ({ data }) => data === 'ping')
    cluster.on('message', (message) => message.reply('pong'))
    const reply = (await cluster.ask('m1', { http: 1 })) as string
    cluster.members().map(({ metadata }) => metadata as string)
    cluster.presence.get('key').map(({ value }) => value as string)
    sim.on('join', (_, { metadata }) => metadata as string)

    declare const given: SimulationOptions<Meta> | PlayOptions<undefined, Meta> | PropertyOptions<undefined, Meta>
    const metadata: Meta | undefined = given.options?.('m0').metadata
    const validated: Meta | undefined = given.options?.('m0').readMetadata?.(1)
    const wrap = <M,>(all: SimulationOptions<M>): Simulation<undefined, M> =>
      new Simulation({ ...all, options: (name) => ({ ...all.options!(name), port: 1 }) })
    declare const typed: SimulationOptions<Meta>
    new Simulation(typed).cluster('m0').members().map(({ metadata }) => metadata.http)
    new Simulation({ seed: 1, options: typed.options }).cluster('m0').members().map(({ metadata }) => metadata.http)

    const stub: Pick<Simulation, 'runUntil'> = { runUntil: (_, { withinMs }) => sim.run(withinMs) }
    const limit = (...given: Parameters<Simulation['runUntil']>): number => given[1].withinMs
    const holds = (test: Parameters<Simulation['always']>[1]): boolean => test(sim)

    const coverage = await checkProperty({
      options,
      service: ({ cluster }) => void cluster.on('message', ({ data }) => data as string),
    })
    const requested = (fault: keyof typeof coverage.faults): PropertyFault => fault
    const stats = sim.stats()
    const counted = (fault: keyof typeof stats.faults): FaultKind => fault`

export function simulationOf(release: Release): string {
  return release === '0.5' ? SIMULATION_OF_0_5 : clusterTypes(release)
}
