/** Fails when Node has gained an API that nobody has classified. CI runs it on each supported version. */
import { execFileSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { GUARDED_APIS } from '../../../../sim/service/guard/apis.ts'
import { read } from '../../../repository.ts'
import { ALIASES, CLASSIFICATION } from './classification.ts'

interface Api {
  readonly owner: string
  readonly name: string
  readonly isReplaced?: boolean
}

// In a process of its own, because the test runner adds globals.
const lister = fileURLToPath(new URL('list.mjs', import.meta.url))
const apis: Api[] = JSON.parse(execFileSync(process.execPath, ['--no-warnings', lister], { encoding: 'utf8' }))

function verdictsOf({ owner, name }: Api): string[] {
  return Object.entries(CLASSIFICATION[ALIASES[owner] ?? owner] ?? {})
    .filter(([, names]) =>
      new RegExp(`^(?:${names.replaceAll('*', '.*').replaceAll(/\s+/g, '|')})(?:Sync)?$`).test(name),
    )
    .map(([verdict]) => verdict)
}

const namesOf = (test: (api: Api) => boolean): string[] =>
  apis.filter(test).map(({ owner, name }) => `${owner}.${name}`)

it('has exactly one verdict for each global and each export of a built-in module', () => {
  expect(apis.length).toBeGreaterThan(1000)
  expect(
    namesOf((api) => verdictsOf(api).length !== 1),
    'Classify these in classification.ts',
  ).toEqual([])
})

it.each(['globalThis', 'util', 'crypto', 'fs', 'process', 'unknown'])('has no verdict for a new API of %s', (owner) => {
  expect(verdictsOf({ owner, name: 'sleep' })).toEqual([])
})

it('calls nothing harmless that the simulator has to replace', () => {
  expect(namesOf((api) => api.isReplaced)).toContain('timers.setTimeout')
  expect(namesOf((api) => api.isReplaced && verdictsOf(api).includes('harmless'))).toEqual([])
})

it('has a watcher and a line in the manual for each API that is said to warn', () => {
  const warnings = GUARDED_APIS.filter(({ action, scope }) => action === 'warn' && scope !== 'plain')
  const watched = warnings.flatMap(({ paths }) => paths.split(/\W+/))
  const documented = read('src/docs/internals/guarded-apis.md').split(/\W+/)
  const warned = Object.values(CLASSIFICATION).flatMap((verdicts) => verdicts.warned?.split(/\s+/) ?? [])
  expect(warned.filter((name) => !watched.includes(name) || !documented.includes(name))).toEqual([])
})
