/** TypeScript that was written for a release still compiles. */
import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { expect, it } from 'vitest'
import { ROOT } from '../repository.ts'
import { errorsIn, structuralCopy } from './compiler.ts'
import { DOUBLES } from './doubles.ts'
import { LIMIT, load, newestOfEach, rootOf, upgradesSince, type Version } from './releases.ts'
import { RESTORED, simulationOf, SUPERSEDED } from './simulations.ts'

/** Users only receive these, or they contain a class. They may gain members. */
const RECEIVED = new Set(['Host', 'Keys', 'Stranger', 'Tape', 'TestedCluster'])

/** Users only pass these: unions that were released as open, and a callback whose argument is a class. They may accept more. */
const PASSED = new Set(['SearchFault', 'SearchFaults', 'Final'])

/** For the generic types that have no defaults. */
const TYPE_ARGUMENTS = {
  Admit: '<unknown>',
  Call: '<unknown>',
  CallOrStub: '<"call", 1, 2>',
  ClusterEvents: '<unknown>',
  DataOptions: '<unknown, unknown, unknown>',
  Final: '<unknown, unknown>',
  JoinHandler: '<unknown>',
  LeaveHandler: '<unknown>',
  MemberFilter: '<unknown>',
  MembersTest: '<unknown>',
  MethodOptions: '<{ count: number }, "call">',
  ObserverOptions: '<unknown, unknown, unknown>',
  OptionsWithKeySource: '<unknown>',
  OwnersOptions: '<unknown>',
  Reply: '<unknown>',
  SuspectHandler: '<unknown>',
  TestedCluster: '<unknown, 1, 2, 3>',
  TextFor: '<number>',
  UncheckedOptions: '<unknown, unknown, unknown>',
  WithText: '<{ count: number }>',
}

function typeIn(prefix: string, name: string): string {
  const isConstant = name === name.toUpperCase()
  return `${isConstant ? 'typeof ' : ''}${prefix}${name}${TYPE_ARGUMENTS[name] ?? ''}`
}

/** The names that an entry point exports only as types, and the path of its declarations. */
function typesOf(version: Version, entry: string) {
  const path: string = load(version, './package.json').exports[entry].types
  const text = readFileSync(join(rootOf(version), path), 'utf8')
  const listed = [...text.matchAll(/^export (type )?\{(.*?)\}/gm)]
    .flatMap(([, onlyTypes, list = '']) => list.split(',').filter((item) => onlyTypes ?? item.includes('type ')))
    .map((item) => item.trim().split(' ').at(-1)!)
  const declared = [...text.matchAll(/^export (?:interface|type) (\w+)/gm)].map(([, name]) => name!)
  return { path: path.replace('.d.ts', '.js'), names: [...listed, ...declared] }
}

const ENTRIES = upgradesSince('0.3').flatMap((release) => ['.', './sim'].map((entry) => [release, entry] as const))

it.each(ENTRIES)('The types of %s in %s gain no required field and lose none', LIMIT, async (release, entry) => {
  const { path, names } = typesOf(release, entry)
  expect(names.length).toBeGreaterThan(30)
  const lines = names.flatMap((name) => {
    const [before, now] = [typeIn('Before.', name), typeIn('Now.', name)]
    const written = `const write${name} = (value: ${before}): ${now} => value`
    const read = `const read${name} = (value: ${now}): ${before} => value`
    if (RECEIVED.has(name)) return [read]
    return PASSED.has(name) || /(?:Options|Input|Constraints|Module)$/.test(name) ? [written] : [written, read]
  })
  const imports = `
    import type * as Before from '${await structuralCopy(release)}/${path}'
    import type * as Now from '${await structuralCopy('current')}/${path}'`
  expect(await errorsIn([imports, ...lines].join('\n'))).toBe('')
})

it.each(upgradesSince('0.3'))(
  'Methods without parameters in %s still serve as any callback',
  LIMIT,
  async (release) => {
    const lines = Object.entries({ Cluster: 'src', Simulation: 'sim', Stranger: 'sim', Tape: 'sim' }).map(
      ([name, folder]) => `const as${name} = (value: import('NOW/dist/${folder}/index.js').${name}):
      Callbacks<import('BEFORE/dist/${folder}/index.js').${name}> => value`,
    )
    const program = `
    type Bare<Method> = Method extends (...given: infer Given) => unknown ? (Given extends [] ? true : false) : false
    type Callbacks<T> = { [Key in keyof T as Bare<T[Key]> extends true ? Key : never]: (given: unknown) => unknown }
    ${lines.join('\n')}`
    const [before, now] = [await structuralCopy(release), await structuralCopy('current')]
    expect(await errorsIn(program.replaceAll('BEFORE', before).replaceAll('NOW', now))).toBe('')
  },
)

/** Makes the compiler write out the parts of each export. Every part is in turn exported, or written out in full. */
function partsOf(version: Version, entry: string): string {
  const specifier = posix.join('rollcall', entry)
  const values = Object.entries(load(version, specifier)).map(([name, value]) => {
    if (typeof value !== 'function') return `export const of${name} = parts<typeof Entry.${name}>()`
    if (/^[a-z]/.test(name)) return `export const of${name} = signature(Entry.${name})`
    return `export const of${name} = parts<Entry.${name}>(), new${name} = construction(Entry.${name})`
  })
  return `
    import * as Entry from '${specifier}'
    declare function parts<T>(): { [Key in keyof T]: T[Key] }
    declare function spelled<T>(): T extends (...given: infer A) => infer R ? (...given: A) => R : ReturnType<typeof parts<T>>
    declare function signature<A extends unknown[], R>(call: (...given: A) => R): (...given: A) => R
    declare function construction<A extends unknown[], R>(call: new (...given: A) => R): (...given: A) => R
    ${values.join('\n')}
    ${typesOf(version, entry)
      .names.map((name) => `export const of${name} = spelled<${typeIn('Entry.', name)}>()`)
      .join('\n')}`
}

it.each(['.', './sim', './sim/arbitraries', './sim/backends', './socket.io'])(
  'Since 0.7, declarations can name every type that %s uses',
  LIMIT,
  async (entry) => {
    expect(await errorsIn(partsOf('current', entry))).toBe('')
    if (entry === './sim') expect(await errorsIn(partsOf('0.6', entry), '0.6')).toContain('cannot be named')
  },
)

const WITH_DOUBLES = newestOfEach(upgradesSince('0.3'), (release) => DOUBLES[release])
const WITH_SIMULATIONS = newestOfEach(upgradesSince('0.5'), simulationOf)

it.each(WITH_DOUBLES)('Test doubles for %s compile against it and against this build', LIMIT, async (release) => {
  expect(await errorsIn(DOUBLES[release], release)).toBe('')
  expect(await errorsIn(DOUBLES[release])).toBe('')
})

it.each(WITH_SIMULATIONS)('Simulations for %s compile against it and against this build', LIMIT, async (release) => {
  expect(await errorsIn(simulationOf(release), release)).toBe('')
  expect(await errorsIn(simulationOf(release))).toBe('')
})

it.each(RESTORED)('What 0.6 broke compiles again: $title', LIMIT, async ({ program, error }) => {
  expect(await errorsIn(program, '0.5')).toBe('')
  expect(await errorsIn(program, '0.6')).toMatch(error)
  expect(await errorsIn(program)).toBe('')
})

it.each(SUPERSEDED)('The upgrade page replaces a line that 0.6 rejects: $before', LIMIT, async (line) => {
  const page = readFileSync(join(ROOT, 'src/docs/internals/older-upgrades.md'), 'utf8')
  for (const text of [`- ${line.before}`, `+ ${line.now}`]) expect(page).toContain(text)
  expect(await errorsIn(line.program(line.before), '0.5')).toBe('')
  expect(await errorsIn(line.program(line.before), '0.6')).not.toBe('')
  expect(await errorsIn(line.program(line.now))).toBe('')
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

it('A wrapper of checkProperty infers its argument, as in 0.11', LIMIT, async () => {
  const program = `
    import { checkProperty, type PropertyOptions } from 'rollcall/sim'
    const quick: typeof checkProperty = (options) => checkProperty({ ...options, runs: 5 })
    const same: typeof checkProperty = (options) => checkProperty(options)
    const all = (properties: PropertyOptions[]) => properties.map(checkProperty)`
  expect(await errorsIn(program, '0.11')).toBe('')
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

it('cluster.pool() gives a Pool that has peers()', LIMIT, async () => {
  const program = `
    import { Cluster, type ClusterPool, type Pool } from 'rollcall'
    const cluster = new Cluster({ metadata: { role: 'a' } })
    const plain = cluster.pool({ name: process.env['POOL'], endpoint: ({ host }) => host })
    const opened = cluster.pool({ endpoint: ({ host }) => host, open: (url) => new URL(url) })
    const typed: ClusterPool<string, { role: string }> = cluster.pool<string>({ endpoint: ({ host }) => host })
    const old: Pool<URL, { role: string }> = opened
    const roles: string[] = [...plain.peers(), ...opened.peers()].map(({ member }) => member.metadata.role)`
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
