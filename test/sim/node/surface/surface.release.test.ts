/** Fails when Node has gained an API that nobody has classified. */
import { execFileSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { GUARDED_APIS } from '../../../../sim/service/guard/apis.ts'
import { read } from '../../../repository.ts'
import { ALIASES, CLASSIFICATION, type Verdicts } from './classification.ts'
import { COMPUTING_CLASSES, MEMBERS } from './members.ts'

interface Api {
  readonly owner: string
  readonly name: string
  readonly isReplaced?: boolean
}

// In a process of its own, because the test runner adds globals.
const lister = fileURLToPath(new URL('list.mjs', import.meta.url))
const apis: Api[] = JSON.parse(execFileSync(process.execPath, ['--no-warnings', lister], { encoding: 'utf8' }))

const TABLE: Readonly<Record<string, Verdicts>> = { ...CLASSIFICATION, ...MEMBERS }

const isAmong = (names: string, name: string): boolean =>
  new RegExp(`^(?:${names.replaceAll('*', '.*').replaceAll(/\s+/g, '|')})(?:Sync)?$`).test(name)

function verdictsOf({ owner, name }: Api): string[] {
  const verdicts = TABLE[ALIASES[owner] ?? owner] ?? (isAmong(COMPUTING_CLASSES, owner) ? { harmless: '*' } : {})
  return Object.keys(verdicts).filter((verdict) => isAmong(verdicts[verdict], name))
}

const namesOf = (test: (api: Api) => boolean): string[] =>
  apis.filter(test).map(({ owner, name }) => `${owner}.${name}`)

it('has exactly one verdict for each global, each export of a built-in module, and each member of their classes', () => {
  // A static method, one of a hidden base class, an accessor, and a method of a class that Node does not export.
  const members = ['URL.createObjectURL', 'dns.Resolver.cancel', 'Event.timeStamp', 'FileHandle.readFile']
  expect(namesOf(() => true)).toEqual(expect.arrayContaining(members))
  expect(
    namesOf((api) => verdictsOf(api).length !== 1),
    'Classify these in classification.ts or members.ts',
  ).toEqual([])
})

it.each(['globalThis', 'util', 'crypto', 'fs', 'process', 'unknown', 'Date', 'Buffer', 'zlib.ZipBuffer', 'FileHandle'])(
  'has no verdict for a new API of %s',
  (owner) => {
    expect(verdictsOf({ owner, name: 'sleep' })).toEqual([])
  },
)

it('calls nothing harmless that the simulator has to replace', () => {
  expect(namesOf((api) => api.isReplaced)).toEqual(expect.arrayContaining(['timers.setTimeout', 'net.Socket.connect']))
  expect(namesOf((api) => api.isReplaced && verdictsOf(api).includes('harmless'))).toEqual([])
})

it('has a watcher and a line in the manual for each API that is said to warn', () => {
  const warnings = GUARDED_APIS.filter(({ action, scope }) => action === 'warn' && scope !== 'plain')
  const watched = warnings.flatMap(({ paths }) => paths.split(/\W+/))
  const documented = read('src/docs/reference/guarded-apis.md').split(/\W+/)
  const warned = Object.values(TABLE).flatMap((verdicts) => verdicts.warned?.split(/\s+/) ?? [])
  expect(warned.filter((name) => !watched.includes(name) || !documented.includes(name))).toEqual([])
})
