/** The types of simulated clusters. This file is only compiled, against the built declarations. */
import { expect, expectTypeOf } from 'vitest'
import { Cluster, type ClusterOptions, type Message } from 'rollcall'
import {
  checkProperty,
  type Host,
  play,
  playTwice,
  type PropertyOptions,
  type SearchFault,
  Simulation,
} from 'rollcall/sim'

type Meta = { http: number }
type Job = { id: string }
declare function serve(cluster: Cluster<Meta, Job>): { jobs: Job[] }
declare function serveAny(cluster: Cluster): void
declare function serveMeta(cluster: Cluster<Meta>): void
declare function metadataOf<M>(cluster: Cluster<M>): M
declare function inspect<S>(sim: Simulation<S>): void
declare const declared: ClusterOptions<Meta, Job>
const readMetadata = (raw: unknown) => raw as Meta
const options = () => ({ metadata: { http: 80 }, readMetadata, readMessage: (raw: unknown) => raw as Job })
const seed = 1

// They are inferred from the validators, or from an annotation.
const sim = new Simulation({ seed, options, service: ({ cluster }) => serve(cluster) })
serve(sim.cluster('m0'))
sim.cluster('m0').on('message', ({ data }: Message<Meta, Job>) => data.id)
expectTypeOf(metadataOf(sim.cluster('m0'))).toEqualTypeOf<Meta>()
new Simulation({ seed, options, service: ({ cluster }) => expectTypeOf(metadataOf(cluster)).toEqualTypeOf<Meta>() })
void sim.runUntil(() => true)
sim.always('no jobs', (own) => expect(own.service('m0').jobs).toEqual([]))
new Simulation({ seed, options: (name) => ({ ...declared, name }), service: ({ cluster }) => serve(cluster) })
new Simulation({ seed, service: ({ cluster }) => serve(cluster), options: () => declared })
new Simulation({ seed, service: ({ cluster }: Host<Meta, Job>) => serve(cluster) })
new Simulation({
  seed,
  options: () => ({ readMetadata: (raw) => raw as Meta, readPresence: (raw) => Number(raw) }),
  service: ({ cluster }) => expectTypeOf(cluster).toExtend<Cluster<Meta, unknown, number>>(),
})
void checkProperty({
  members: ['gateway', 'worker'],
  faults: 'thorough',
  options,
  service: ({ cluster }) => serve(cluster),
  calls: ['a'],
  call: ({ jobs }, id) => jobs.push({ id }),
  invariants: { port: (own) => own.cluster('worker').self.metadata.http === 80 },
  finally: { typed: (own) => void serve(own.cluster('worker')) },
})
void checkProperty({ service: ({ cluster }: Host<Meta, Job>) => serve(cluster) })
void play({ seed, members: 1, steps: [] }, { options, service: ({ cluster }) => serve(cluster) })
void playTwice(
  () => sim,
  async (own) => void serve(own.cluster('m0')),
)
// @ts-expect-error Nothing says that messages are jobs.
new Simulation({ seed, service: ({ cluster }) => serve(cluster) })
// @ts-expect-error The other options are checked too.
new Simulation({ seed, options: () => ({ readMetadata, port: true }) })
new Simulation<undefined, Meta>({ seed, options: () => ({ admit: ({ metadata }) => metadata.http > 0 }) })
new Simulation({ seed, options: () => ({ readMetadata, admit: ({ name }) => name !== 'm1' }) })

// Code that takes no notice of the types compiles too.
inspect(sim)
new Simulation({
  seed,
  options,
  service: ({ cluster }) => [cluster.send('m1', 1), cluster.broadcast(1), cluster.setMetadata(1)],
})
serveAny(sim.cluster('m0'))
void sim.cluster('m0').send('m1', 'invalid')
void sim.cluster('m0').ask('m1', 'invalid')
void sim.cluster('m0').broadcast('invalid')
void sim.cluster('m0').setMetadata('invalid')
new Simulation({ seed, options: () => ({ readPresence: Number }) }).cluster('m0').presence.set('key', 'invalid')
new Simulation({ seed, options, service: ({ cluster }) => serveAny(cluster) })
new Simulation({ seed, options, service: ({ cluster }: Host) => serveAny(cluster) })
new Simulation({ seed, options, service: ({ cluster }: Host<Meta>) => serveMeta(cluster) })
new Simulation<void, Meta>({ seed, options, service: ({ cluster }) => serveMeta(cluster) })
new Simulation({ seed, options: (name) => (name === 'm0' ? { readMetadata } : { metadata: 'invalid' }) })
new Simulation({ seed, options: (name) => (name === 'm0' ? options() : { metadata: 'invalid' }) })
new Simulation({ seed, options: (name) => (name === 'm0' ? { readMetadata } : { readMetadata: String }) })
new Simulation({ seed, options: () => ({ metadata: 1 }), service: ({ cluster }) => cluster.setMetadata('other') })
void checkProperty({ options, onSimulation: inspect, invariants: { early: (own: Simulation) => own.now < 1 } })
const untyped: PropertyOptions = { options }
void checkProperty({ ...untyped, options })
let current = sim.cluster('m0')
current = {} as Cluster<Meta, Job>
serve(current)
expectTypeOf(untyped.members).toEqualTypeOf<number | readonly string[] | undefined>()

// The counts of the harsh faults need no cast.
void checkProperty({ faults: 'harsh' }).then(({ faults }): Partial<Record<SearchFault, number>> => faults)

// Only an observer may omit typed metadata.
serveMeta(new Cluster<Meta>({ observe: true, seeds: ['a'] }))
expectTypeOf(metadataOf(new Cluster({ observe: true, readMetadata: (raw) => raw as Meta }))).toEqualTypeOf<Meta>()
// @ts-expect-error
serveMeta(new Cluster<Meta>({ seeds: ['a'] }))
