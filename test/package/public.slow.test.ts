/**
 * What users can name, and its types: a change of either is on purpose, or it is a mistake that breaks them.
 *
 * The types of each entry are written down in `public/`: all that it exports and all that those refer to, as the build declares it,
 * by name. In which file something stands makes no difference. After an intended change,
 * `npm run record` rewrites them.
 */
import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { describe, expect, it } from 'vitest'
import * as objects from '../../src/features/objects/index.ts'
import * as tasks from '../../src/features/tasks/index.ts'
import * as socketIo from '../../src/features/socket-io/index.ts'
import * as rollcall from '../../src/index.ts'
import * as arbitraries from '../../sim/arbitraries.ts'
import * as backends from '../../sim/backends/index.ts'
import * as sim from '../../sim/index.ts'
import { ROOT } from '../repository.ts'

/** A name and where it is declared: in a module of ours, or in a package. */
interface Place {
  readonly module: string
  readonly name: string
}

interface Module {
  /** Key: the name of a declaration. Value: its text. */
  readonly declared: ReadonlyMap<string, string>
  /** Key: the name under which it is known here. */
  readonly imported: ReadonlyMap<string, Place>
  /** Key: the name for those who import it. */
  readonly exported: ReadonlyMap<string, Place>
  /** The modules that it imports or re-exports from. */
  readonly loads: readonly string[]
  /** The members that it merges into interfaces of other modules. */
  readonly augmentations: readonly Augmentation[]
}

interface Augmentation {
  readonly source: string
  readonly target: Place
  readonly members: string
}

const COMMENT = /\/\*\*[^]*?\*\/|^\/\/.*/gm
/** The compiler breaks a line where a comment stands between the parts of a type, and no statement begins nor ends there. */
const BROKEN = /\s*\n(?! {4}|[})\]]|(?:import|export|declare|interface|type)\b|$)\s*/g
const STATEMENT = /^\w.*(?:\n(?!\w).*)*/gm
const DECLARATION = /^(export )?(?:declare )?(?:abstract )?(?:function|const|let|class|interface|type|enum) (\w+)/
const LIST = /^(import|export) (?:type )?\{([^}]*)\}(?: from '([^']+)')?/
const WHOLE = /^import (?:type )?(?:\* as )?(\w+) from '([^']+)'/
const SPECIFIER = /^(?:import|(?:import|export) .* from) '(\.[^']+)'/gm
const AUGMENTATION = /^declare module '([^']+)' \{\n {4}interface (\w+) \{\n((?: {8}.*\n)*) {4}\}\n\}\s*$/

const modules = new Map<string, Module>()

/** Reads the declarations that the compiler wrote: each statement begins at the left margin, and nothing else does but brackets. */
function moduleAt(path: string): Module {
  const before = modules.get(path)
  if (before !== undefined) return before
  const [declared, imported, exported] = [new Map<string, string>(), new Map<string, Place>(), new Map<string, Place>()]
  const text = readFileSync(join(ROOT, 'dist', path), 'utf8').replaceAll(COMMENT, '').replaceAll(/^\s*\n/gm, '').replaceAll(BROKEN, ' ').replaceAll('[ ', '[')
  const augmentations: Augmentation[] = []
  for (const [statement] of text.matchAll(STATEMENT)) {
    const [, isExported, name] = DECLARATION.exec(statement) ?? []
    const [, verb, list, from] = LIST.exec(statement) ?? []
    const [, whole, whence] = WHOLE.exec(statement) ?? []
    const [, augmented, merged = '', members = ''] = AUGMENTATION.exec(statement) ?? []
    if (augmented !== undefined) {
      const target = { module: resolved(path, augmented), name: merged }
      augmentations.push({ source: path, target, members: members.replaceAll(/^ {4}/gm, '') })
    } else if (statement.startsWith("declare module 'node:events'")) {
      // node-events.ts has the program that tests these overloads.
    } else if (name !== undefined) {
      // The declarations of a function with several forms belong together.
      declared.set(name, [declared.get(name) ?? '', statement.replace(/^export /, '').trimEnd()].join('\n').trimStart())
      if (isExported !== undefined) exported.set(name, { module: path, name })
    } else if (list !== undefined) {
      for (const item of list.split(',').map((each) => each.trim().replace(/^type /, '')).filter((each) => each !== '')) {
        const [there = '', here = there] = item.split(' as ')
        const names = verb === 'import' ? imported : exported
        names.set(here, { module: from === undefined ? path : resolved(path, from), name: there })
      }
    } else if (whole !== undefined && whence !== undefined) imported.set(whole, { module: resolved(path, whence), name: whole })
    else if (!statement.startsWith("import '")) throw new Error(`${path} has a statement that this test cannot read: ${statement}`)
  }
  const loads = [...text.matchAll(SPECIFIER)].map(([, specifier = '']) => resolved(path, specifier))
  const read = { declared, imported, exported, loads, augmentations }
  modules.set(path, read)
  return read
}

function resolved(from: string, specifier: string): string {
  return specifier.startsWith('.') ? posix.join(posix.dirname(from), specifier).replace(/\.ts$/, '.d.ts') : specifier
}

/** An augmentation applies only if the entry's declarations load its module. */
function augmentationsOf(entry: string): Augmentation[] {
  const loaded = new Set([entry])
  for (const path of loaded) for (const next of moduleAt(path).loads) loaded.add(next)
  return [...loaded].sort().flatMap((path) => moduleAt(path).augmentations)
}

function mergedInto({ module, name }: Place): Augmentation[] {
  return augmentationsOf(ENTRIES.rollcall.built).filter(({ target }) => target.module === module && target.name === name)
}

/** Where something is declared that may have come through several modules. */
function origin({ module, name }: Place): Place {
  if (!module.endsWith('.d.ts')) return { module, name }
  const { declared, imported, exported } = moduleAt(module)
  const next = declared.has(name) ? undefined : (imported.get(name) ?? exported.get(name))
  return next === undefined ? { module, name } : origin(next)
}

/** What a property can be, in all parts of a union. */
function propertyOf(type: Place, property: string): string {
  const { module, name } = origin(type)
  const text = moduleAt(module).declared.get(name) ?? ''
  const values = [...text.matchAll(new RegExp(`^ {4}(?:readonly )?${property}: (.*);$`, 'gm'))].map(([, value]) => value)
  return [...values, ...namedParts(text, module).map((part) => propertyOf(part, property))].join(' | ')
}

/** The parts of a union that are declared elsewhere. Those of `T[keyof T]` are the members merged into `T`. */
function namedParts(declaration: string, module: string): Place[] {
  const [, registry] = /= (\w+)\[keyof \1\];$/.exec(declaration) ?? []
  if (registry !== undefined) {
    return mergedInto(origin({ module, name: registry })).flatMap(({ members, source }) => typesNamedIn(members, source))
  }
  const [, union = ''] = /^type \w+ =([^]*)/.exec(declaration.replaceAll(/^ .*/gm, '')) ?? []
  return typesNamedIn(union, module)
}

function typesNamedIn(text: string, module: string): Place[] {
  return [...text.matchAll(/\b[A-Z]\w*/g)].map(([name]) => ({ module, name }))
}

/** Adds what is declared there, and all that it refers to. Key: module and name. */
function collect(place: Place, found: Map<string, string>): void {
  const { module, name } = origin(place)
  const key = `${module} ${name}`
  if (found.has(key)) return
  if (!module.endsWith('.d.ts')) return void found.set(key, `import ${name} from '${module}'`)
  const declaration = moduleAt(module).declared.get(name)
  if (declaration === undefined) throw new Error(`${module} does not declare ${name}`)
  // Of a type that is named for one of its properties, the others are no promise.
  const text = declaration.replaceAll(/(\w+)\['(\w+)'\]/g, (_, type: string, property: string) => propertyOf({ module, name: type }, property))
  const merged = mergedInto({ module, name })
  found.set(key, text.replace(/\}$/, () => `${merged.map(({ members }) => members).join('')}}`))
  collectReferences(text, module, found)
  for (const { members, source } of merged) collectReferences(members, source, found)
}

function collectReferences(text: string, module: string, found: Map<string, string>): void {
  const { declared, imported } = moduleAt(module)
  for (const [word] of text.replaceAll(/'[^'\n]*'/g, "''").matchAll(/(?<![\w#.])[A-Z]\w*|(?<=\btypeof )\w+|\b\w+(?=\.[A-Z])/g)) {
    if (declared.has(word)) collect({ module, name: word }, found)
    else if (imported.has(word)) collect(imported.get(word) as Place, found)
  }
}

/** Key: what users import. In this order: what one has is not written down again for the next. */
const ENTRIES = {
  'rollcall': { built: 'src/index.d.ts', names: rollcall },
  'rollcall/sim': { built: 'sim/index.d.ts', names: sim },
  'rollcall/sim/arbitraries': { built: 'sim/arbitraries.d.ts', names: arbitraries },
  'rollcall/sim/backends': { built: 'sim/backends/index.d.ts', names: backends },
  'rollcall/socket.io': { built: 'src/features/socket-io/index.d.ts', names: socketIo },
  'rollcall/objects': { built: 'src/features/objects/index.d.ts', names: objects },
  'rollcall/tasks': { built: 'src/features/tasks/index.d.ts', names: tasks },
} as const

type Entry = keyof typeof ENTRIES

function typesOf(entry: Entry): string {
  const found = new Map<string, string>()
  for (const [each, { built }] of Object.entries(ENTRIES)) {
    const before = new Set(found.keys())
    const { exported } = moduleAt(built)
    for (const place of exported.values()) collect(place, found)
    if (each !== entry) continue
    const texts = new Map([...found].filter(([key]) => !before.has(key)))
    for (const [name, place] of exported) {
      const { module, name: declared } = origin(place)
      const key = `${module} ${declared}`
      const text = texts.get(key)
      if (text !== undefined && name === declared) texts.set(key, `export ${text}`)
      else texts.set(`as ${name}`, `export { ${declared} as ${name} }`)
    }
    const nameIn = (key: string): string => key.slice(key.indexOf(' ') + 1)
    return [...texts].map(([key, text]) => [nameIn(key), text].join('\n')).sort().map((text) => text.slice(text.indexOf('\n') + 1)).join('\n\n')
  }
  return ''
}

describe('What users import', () => {
  it('has these names at run time', () => {
    expect(Object.fromEntries(Object.entries(ENTRIES).map(([entry, { names }]) => [entry, Object.keys(names).sort()]))).toEqual({
      'rollcall': ['Cluster', 'NameConflictError', 'RollcallError', 'bounds', 'metricFamilies', 'oldestOf', 'ownersOf', 'prometheusText', 'suspectsLast'],
      'rollcall/sim': [
        'DatagramCodec', 'FAULT_KINDS', 'MOMENTS', 'PropertyError', 'Simulation', 'SimulationError', 'checkProperty', 'describeScenario', 'drawScenario', 'failsLike', 'parseScenario', 'play',
        'playTwice', 'replayCommand', 'scenarioFile', 'scenarioText', 'shrink',
      ],
      'rollcall/sim/arbitraries': ['linkOptions', 'scenario', 'settings', 'step'],
      'rollcall/sim/backends': ['postgres', 'redis'],
      'rollcall/socket.io': ['createAdapter', 'createEmitter'],
      'rollcall/objects': ['createObjects'],
      'rollcall/tasks': ['createTasks'],
    })
  })

  it.each(['rollcall', 'rollcall/sim'] as const)('includes the messages of the layers when imported alone: %s', (entry) => {
    expect(augmentationsOf(ENTRIES[entry].built).map(({ source }) => source)).toContain('src/api/layers.d.ts')
  })

  it('includes every type that the signatures of rollcall use', () => {
    const hidden = [...typesOf('rollcall').matchAll(/^(?:declare \w+|interface|type) (\w+)/gm)].map(([, name]) => name)
    expect(hidden).toEqual([])
  })

  it.each(Object.keys(ENTRIES) as readonly Entry[])('has the types that are written down: %s', async (entry) => {
    await expect(`${typesOf(entry)}\n`).toMatchFileSnapshot(`./public/${entry.replaceAll('/', '.')}.txt`)
  })
})
