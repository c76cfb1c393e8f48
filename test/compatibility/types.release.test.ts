/** The public types keep their names, and the usual ways to use them compile. */
import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { expect, it } from 'vitest'
import { errorsIn } from './compiler.ts'
import { LAST_RELEASE, LIMIT, load, rootOf, type Version } from './releases.ts'

const ENTRIES = ['.', './objects', './sim', './sim/arbitraries', './sim/backends', './socket.io', './tasks']

/** The types of the last release that the changelog lists under "Removed". */
const REMOVED_TYPES: readonly string[] = []

/** For the generic types that have no defaults. */
const TYPE_ARGUMENTS = {
  Admit: '<unknown>',
  Call: '<unknown>',
  ClusterEvents: '<unknown>',
  DataOptions: '<unknown, unknown, unknown>',
  JoinHandler: '<unknown>',
  LeaveHandler: '<unknown>',
  MemberFilter: '<unknown>',
  MembersTest: '<unknown>',
  ObjectMethod: '<unknown, unknown>',
  Objects: '<object>',
  ObjectsOptions: '<object>',
  ObjectStore: '<object>',
  ObserverOptions: '<unknown, unknown, unknown>',
  OptionsWithKeySource: '<unknown>',
  OwnersOptions: '<unknown>',
  Reply: '<unknown>',
  StoredObject: '<object>',
  SuspectHandler: '<unknown>',
  Synchronous: '<unknown>',
  TestedCluster: '<unknown, 1, 2, 3>',
  TextFor: '<number>',
  UncheckedOptions: '<unknown, unknown, unknown>',
  WithText: '<{ count: number }>',
}

function typeIn(prefix: string, name: string): string {
  const isConstant = name === name.toUpperCase()
  return `${isConstant ? 'typeof ' : ''}${prefix}${name}${TYPE_ARGUMENTS[name] ?? ''}`
}

/** The names that an entry point exports only as types. */
function typesOf(version: Version, entry: string): string[] {
  const path: string = load(version, './package.json').exports[entry].types
  const text = readFileSync(join(rootOf(version), path), 'utf8')
  const listed = [...text.matchAll(/^export (type )?\{(.*?)\}/gm)]
    .flatMap(([, onlyTypes, list = '']) =>
      list
        .replace(/,\s*$/, '')
        .split(',')
        .filter((item) => onlyTypes ?? item.includes('type ')),
    )
    .map((item) => item.trim().split(' ').at(-1)!)
  const declared = [...text.matchAll(/^export (?:interface|type) (\w+)/gm)].map(([, name]) => name!)
  return [...listed, ...declared]
}

it(`This build exports the types of ${LAST_RELEASE}, apart from the removed ones`, LIMIT, () => {
  const missing = ENTRIES.flatMap((entry) => {
    const kept = typesOf('current', entry)
    return typesOf(LAST_RELEASE, entry).filter((name) => !kept.includes(name))
  })
  expect(new Set(missing)).toEqual(new Set(REMOVED_TYPES))
})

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
      .map((name) => `export const of${name} = spelled<${typeIn('Entry.', name)}>()`)
      .join('\n')}`
}

it.each([...ENTRIES, './tasks'])('Declarations can name every type that %s uses', LIMIT, async (entry) => {
  expect(await errorsIn(partsOf('current', entry))).toBe('')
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

it('cluster.pool() gives a Pool that has peers()', LIMIT, async () => {
  const program = `
    import { Cluster, type ClusterPool, type Pool } from 'rollcall'
    const cluster = new Cluster({ metadata: { role: 'a' } })
    const plain = cluster.pool({ name: process.env['POOL'], endpoint: ({ host }) => host })
    const opened = cluster.pool({ endpoint: ({ host }) => host, open: (url) => new URL(url) })
    const typed: ClusterPool<string, { role: string }> = cluster.pool<string>({ endpoint: ({ host }) => host })
    const pool: Pool<URL, { role: string }> = opened
    const roles: string[] = [...plain.peers(), ...opened.peers()].map(({ member }) => member.metadata.role)`
  expect(await errorsIn(program)).toBe('')
})
