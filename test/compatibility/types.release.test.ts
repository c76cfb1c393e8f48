/** TypeScript that was written for a release still compiles. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { run } from '../package/packed.ts'
import { DOUBLES } from './doubles.ts'
import { upgradedProject } from './project.ts'
import { LIMIT, load, rootOf, since, TSC } from './releases.ts'

const project = upgradedProject('0.3')

/** What the compiler reports about a program that imports this build. */
async function errorsIn(program: string): Promise<string> {
  writeFileSync(join(project, 'program.ts'), program)
  const compilerOptions = { noEmit: true, isolatedDeclarations: false, noUnusedLocals: false, skipLibCheck: true }
  const config = { extends: './tsconfig.json', compilerOptions, include: ['program.ts'] }
  writeFileSync(join(project, 'program.json'), JSON.stringify(config))
  const { code, out, errors } = await run(project, process.execPath, TSC, '--project', 'program.json')
  return code === 0 ? '' : `${out}${errors}exit code ${code}`
}

/** They contain a class with private fields, of which two builds are never compatible. */
const NOMINAL = new Set([
  'Keys',
  'Host',
  'PlayOptions',
  'PropertyOptions',
  'ServiceModule',
  'SimulationOptions',
  'Stranger',
  'Tape',
])

/** For the generic types that have no defaults. */
const TYPE_ARGUMENTS = {
  Admit: '<unknown>',
  CallOrStub: '<"call", 1, 2>',
  ClusterEvents: '<unknown>',
  DataOptions: '<unknown, unknown, unknown>',
  MemberFilter: '<unknown>',
  MembersTest: '<unknown>',
  MethodOptions: '<{ count: number }, "call">',
  OwnersOptions: '<unknown>',
  Reply: '<unknown>',
  TextFor: '<number>',
  UncheckedOptions: '<unknown, unknown, unknown>',
  WithText: '<{ count: number }>',
}

function typeIn(prefix: string, name: string): string {
  const isConstant = name === name.toUpperCase()
  return `${isConstant ? 'typeof ' : ''}${prefix}${name}${TYPE_ARGUMENTS[name] ?? ''}`
}

const ENTRIES = since('0.3').flatMap((release) => ['.', './sim'].map((entry) => [release, entry] as const))

it.each(ENTRIES)('The types of %s in %s gain no required field and lose none', LIMIT, async (release, entry) => {
  const declarations = join(rootOf(release), load(release, './package.json').exports[entry].types)
  const names = [...readFileSync(declarations, 'utf8').matchAll(/export (type )?\{(.*?)\}/g)]
    .flatMap(([, onlyTypes, list = '']) => list.split(',').filter((item) => onlyTypes ?? item.includes('type ')))
    .map((item) => item.replace('type ', '').trim())
    .filter((name) => !NOMINAL.has(name))
  expect(names.length).toBeGreaterThan(30)
  const lines = names.flatMap((name) => {
    const [before, now] = [typeIn('Before', name), typeIn('Now', name)]
    const written = `const write${name} = (value: ${before}): ${now} => value`
    const read = `const read${name} = (value: ${now}): ${before} => value`
    return /(?:Options|Input|Constraints)$/.test(name) ? [written] : [written, read]
  })
  const imports = `
    import type { ${names.map((name) => `${name} as Before${name}`).join()} } from ${JSON.stringify(declarations.replace('.d.ts', '.js'))}
    import type { ${names.map((name) => `${name} as Now${name}`).join()} } from '${join('rollcall', entry)}'`
  expect(await errorsIn([imports, ...lines].join('\n'))).toBe('')
})

it.each(since('0.3'))('Test doubles for %s compile against it and against this build', LIMIT, async (release) => {
  const declarations = join(rootOf(release), 'dist/src/index.js')
  expect(await errorsIn(DOUBLES[release].replace("'rollcall'", JSON.stringify(declarations)))).toBe('')
  expect(await errorsIn(DOUBLES[release])).toBe('')
})

it('Simulations for 0.5 compile against it and against this build', LIMIT, async () => {
  const program = `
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
  const declarations = join(rootOf('0.5'), 'dist/sim/index.js')
  expect(await errorsIn(program.replaceAll("'rollcall/sim'", JSON.stringify(declarations)))).toBe('')
  expect(await errorsIn(program)).toBe('')
})

it('Programs of 0.3 compile that rule out restoring the types of 0.2', LIMIT, async () => {
  const program = `
    import { Cluster, type Profile } from 'rollcall'
    const started: { members: number } = await new Cluster().start()
    const profile: Profile = 'fast'
    const options: ConstructorParameters<typeof Cluster>[0] = { port: '7390', seeds: 'a,b' }`
  expect(await errorsIn(program)).toBe('')
})

it('Environment variables compile as options, and the exported types of options stay narrow', LIMIT, async () => {
  const program = `
    import { bounds, Cluster, type ClusterOptionsInput, type LeaseOptions, type StartOptions } from 'rollcall'
    declare const text: string | undefined
    const cluster = new Cluster({ profile: text, thread: text, discover: text, sealing: text, observe: text, unref: text })
    const typed: Cluster<{ role: string }> = new Cluster({ thread: text, leaveOn: text?.split(','), metadata: { role: 'a' } })
    await cluster.start({ joinTimeoutMs: text, required: text, waitForPredecessorMs: text })
    await cluster.waitFor(2, { timeoutMs: text })
    await cluster.ask('a', 1, { timeoutMs: text })
    typed.askAll(1, { timeoutMs: text, to: ({ metadata }) => metadata.role === 'a' })
    cluster.settled({ quietMs: text, atMostMs: text, holdMs: text })
    cluster.lease('l', { voters: text, leaseMs: text, candidate: text })
    cluster.topic('t').subscribe(() => {}, { concurrency: text, local: text })
    await cluster.presence.synced({ timeoutMs: text })
    await cluster.leave({ timeoutMs: text })
    bounds({ members: text, loss: text, profile: text })
    const wait = (options: StartOptions): number | undefined => options.joinTimeoutMs
    const voters = (options: LeaseOptions): readonly string[] => options.voters
    const thread = (options: ClusterOptionsInput): boolean | 'true' | 'false' | undefined => options.thread
    const input = (options: ConstructorParameters<typeof Cluster>[0] = {}): ClusterOptionsInput => options`
  expect(await errorsIn(program)).toBe('')
})

it('cluster.presence is a Presence, and its newer methods are not optional', LIMIT, async () => {
  const program = `
    import { Cluster, type Presence } from 'rollcall'
    const { presence } = new Cluster<unknown, unknown, number>()
    const old: Presence<number> = presence
    await presence.on('change', () => {}).synced({ timeoutMs: 1 })
    const values: number[] = presence.get('key').map(({ value }) => value)`
  expect(await errorsIn(program)).toBe('')
})

it('The changes that the upgrade page gives for programs of 0.2 compile', LIMIT, async () => {
  const program = `
    import { Cluster, type ClusterOptions, type ClusterStats, type ErrorCode, type Profile } from 'rollcall'
    const stub: Pick<Cluster, 'start'> = { start: async () => ({ joined: true, size: 1, members: 1 }) }
    const timeouts: Record<Exclude<Profile, 'fast'>, number> = { lan: 1, wan: 2, local: 3 }
    const advice: Partial<Record<ErrorCode, string>> = { ROLLCALL_KEY: 'check the key file' }
    const stats: ClusterStats = { ...new Cluster().stats(), localHealth: 3 }
    function start(options: ClusterOptions) {
      const port: number | undefined = options.port
      const seeds: readonly string[] | undefined = typeof options.seeds === 'function' ? [] : options.seeds
      return new Cluster(options).start()
    }`
  expect(await errorsIn(program)).toBe('')
})
