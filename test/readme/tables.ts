/**
 * Checks the manual's reference tables against the code. Descriptions are written in the pages; names, literal defaults and
 * computed values must match. Two comments mark a table, which may be split over several marked blocks of one page:
 *
 *     <!-- table: settings -->
 *     <!-- end -->
 *
 * A list whose items begin with a name counts as a table. So do the headings of a table of error codes.
 * A page that shows an API by example has one of these instead.
 * Its code must then have every name of those tables, and with `defaults` also each default on the same line:
 *
 *     <!-- names: links -->
 *     <!-- defaults: simulation-options clocks -->
 */
import { CHECKERS } from '../../sim/checks/checkers.ts'
import { FAULT_KINDS } from '../../sim/kernel/faults.ts'
import { RULES } from '../../sim/play/untested.ts'
import { type Bounds, bounds } from '../../src/cluster/bounds.ts'
import { OBJECT_METRICS } from '../../src/features/objects/object-kinds.ts'
import { TASK_METRICS } from '../../src/features/tasks/transport/stats.ts'
import { POOL_METRICS } from '../../src/features/pool/stats.ts'
import { PROFILES, SETTING_RULES } from '../../src/protocol/settings/settings.ts'
import { read, repositoryFiles } from '../repository.ts'
import { blocksIn } from './programs.ts'

/** For each row: the name in its first cell, then the values that its other cells must contain, in order. */
type Rows = readonly (readonly string[])[]

const sources = repositoryFiles().filter((path) => /^(?:src|sim)\/.*\.ts$/.test(path)).map(read)

/** The declaration of a type, which the pattern finds in one source. */
function declaration(type: string, pattern: RegExp): string {
  const matches = sources.flatMap((source) => pattern.exec(source)?.[0] ?? [])
  if (matches.length !== 1) throw new Error(`a table of the manual is checked against ${type}, and that is declared ${matches.length} times; see test/readme/tables.ts`)
  return matches[0] as string
}

/** The comment on an exported type. */
function commentOn(type: string): string {
  return declaration(type, new RegExp(String.raw`/\*\*(?:(?!\*/)[^])*\*/\nexport type ${type}\b`))
}

/** The first paragraph of a comment as one line: what follows is for those who read the code. What it links to becomes code, and goes without the name of the type that the comment is in. */
function plain(comment: string, type = ''): string {
  return comment.replace(/\n\s*\*\s*\n[^]*/, '').replaceAll(/\s*\n\s*\* ?/g, ' ').replaceAll(/\{@link ([\w.]+)\}/g, (_, to: string) => `\`${to.replace(`${type}.`, '')}\``).trim()
}

interface Part {
  readonly name: string
  /** Of a method or an event: the names of its parameters, `(from, to)`. */
  readonly parameters: string
  readonly text: string
}

function bodyOf(type: string): string {
  return declaration(type, new RegExp(String.raw`^export (?:interface|class) ${type}\b[^]*?\n\}`, 'm'))
}

/** The public members of a type for which an editor would show no comment. */
export function uncommentedIn(type: string): readonly string[] {
  const members = [...bodyOf(type).matchAll(/(\*\/)?\n {2}(?:readonly |async |get )?(?!constructor)(\w+)[?:(<]/g)]
  const commented = members.filter(([, comment]) => comment !== undefined).map(([, , name]) => name)
  return members.map(([, , name = '']) => name).filter((name) => !commented.includes(name))
}

/** What an interface or a class has, in its order, each with its comment; without the constructor, overloads that only type a bound method, and what is internal or deprecated. */
function partsOf(type: string): readonly Part[] {
  const parts = bodyOf(type).matchAll(/^ {2}\/\*\*((?:(?!\*\/)[^])*)\*\/\s+(?:readonly |async )?(get )?(\w+\b(?! #)|\[[\w.]+\])(.*)/gm)
  return [...parts].filter(([, comment = '']) => !/@internal|@deprecated/.test(comment))
    .map(([, comment = '', getter, name = '', rest = '']) => ({ name, parameters: getter === undefined ? parametersIn(rest) : '', text: plain(comment, type) }))
    .filter(({ name, parameters }) => name !== 'constructor' && !parameters.startsWith('(this,'))
}

/** Brackets with no others in them. */
const INNERMOST = /[([{][^()[\]{}]*[)\]}]/

/** What follows a name: `<A>(from: A, to?: () => string): void` has `(from, to)`, a type that is no function nothing. */
function parametersIn(rest: string): string {
  let list = /^(?:<.*>)?(?:: )?\((.*)/.exec(rest)?.[1]
  if (list === undefined) return ''
  while (INNERMOST.test(list)) list = list.replace(INNERMOST, '')
  const parameters = list.slice(0, list.indexOf(')')).matchAll(/(?:^|, )((?:\.\.\.)?\w+)\??:(?: ('\w+')(?=, |$))?/g)
  return `(${[...parameters].map(([, name, word]) => word ?? name).join(', ')})`
}

/** The option's name, and its default if the comment gives a literal one. */
function optionRow({ name, text }: Part): readonly string[] {
  const literal = / Default: `?(\d+(?:[.,]\d+)*|true|false|null|'[^']*')/.exec(text)?.[1]
  return literal === undefined ? [name] : [name, literal]
}

function options(...types: readonly string[]): Rows {
  return types.flatMap(partsOf).map(optionRow)
}

function calls(type: string): Rows {
  return partsOf(type).map(({ name, parameters }) => [`${name}${parameters}`])
}

/** Options that are described in the comment on their type: a paragraph each, which begins with the name. */
function described(type: string): readonly Part[] {
  return commentOn(type).split(/\n \*\n/).flatMap((paragraph) => {
    const [, name, text] = /^(?:\/\*\*\n)? \* `(\w+)` ([^]*?)(?:\n \*\/[^]*)?$/.exec(paragraph) ?? []
    return name === undefined || text === undefined ? [] : [{ name, parameters: '', text: plain(text) }]
  })
}

/** The codes of errors, and the like: a list or a table in the comment on their type. */
function codes(type: string): Rows {
  return [...commentOn(type).matchAll(/^ \* (?:\| |- )`([\w-]+)`(?: \| |: )/gm)].map(([, code = '']) => [code])
}

/** A row for each constraint on scenarios: its default in `checkProperty`, `drawScenario` and the arbitrary, or `n/a`. */
function constraints(): Rows {
  const drawn = options('DrawConstraints')
  const arbitrary = options('ScenarioConstraints', 'StepConstraints')
  const inherited = drawn.map(([name = '']) => [name])
  const columns = [[...options('PropertyOptions'), ...inherited], drawn, arbitrary]
  const names = new Set([...drawn, ...arbitrary].map(([name = '']) => name))
  return [...names].map((name) => [name, ...columns.flatMap((rows) => rows.find(([each]) => each === name)?.slice(1) ?? ['n/a'])])
}

/** A row for each member, and for an overload such as `on('leave', handler)` its event. */
function names(type: string): Rows {
  return partsOf(type).map(({ name, parameters }) => [/^\('(\w+)'/.exec(parameters)?.[1] ?? name])
}

/** The cluster for which the manual shows bounds. */
const SHOWN = { members: 50 }
const MAIN_BOUNDS: readonly (keyof Bounds)[] = ['detectionMeanMs', 'detectionMostMs', 'toleratedStallMs', 'convergenceMs', 'probePacketsPerSecond']

function rounded(value: number): string {
  return `${Math.round(value * 10) / 10}`
}

/** Key: the name in the table's marker. */
const TABLES: Readonly<Record<string, () => Rows>> = {
  checkers: () => Object.keys(CHECKERS).map((name) => [name]),
  options: () => [
    ...options('BaseOptions', 'KeyOptions', 'DiscoveryOptions'),
    ...described('ClusterOptions').map(optionRow),
    ...partsOf('ProtocolOptions').filter(({ name }) => name === 'profile').map(optionRow),
  ],
  'call-options': () => {
    const types = { start: 'StartOptions', waitFor: 'WaitOptions', call: 'CallOptions', ask: 'AskOptions', askAll: 'AskAllOptions', leave: 'LeaveOptions' }
    return Object.entries(types).flatMap(([call, type]) => options(type).map((row) => [call, ...row]))
  },
  'settled-options': () => options('SettledOptions'),
  errors: () => codes('ErrorCode'),
  'object-options': () => options('ObjectSettings'),
  'object-stats': () => OBJECT_METRICS.map(({ path, metric = '', label = '' }) => [path, metric, label]),
  'task-stats': () => TASK_METRICS.map(({ path, metric = '', label = '' }) => [path, metric, label]),
  'pool-stats': () => POOL_METRICS.flatMap(({ path, metric, label = '' }) => (metric === undefined ? [] : [[path, metric, label]])),
  settings: () => partsOf('ProfileSettings').map(({ name }) => {
    return [name, ...PROFILES.map((profile) => `${SETTING_RULES[name as keyof typeof SETTING_RULES].profiles[profile]}`)]
  }),
  'main-bounds': () => {
    const computed = PROFILES.map((profile) => bounds({ ...SHOWN, profile }))
    return MAIN_BOUNDS.map((name) => [name, ...computed.map((each) => rounded(each[name]))])
  },
  'simulation-options': () => options('SimulationOptions', 'MemberChoices'),
  'simulation-calls': () => names('Simulation'),
  'simulation-errors': () => codes('SimulationErrorCode'),
  links: () => options('LinkOptions'),
  clocks: () => options('ClockOptions'),
  host: () => names('Host'),
  faults: () => FAULT_KINDS.map((kind) => [kind]),
  scenario: () => options('Scenario'),
  'play-options': () => options('PlayOptions'),
  'property-options': () => options('ConditionOptions', 'PropertyOptions').filter(([name]) => !constraints().some(([constraint]) => constraint === name)),
  'property-coverage': () => calls('PropertyCoverage'),
  'false-passes': () => Object.keys(RULES).map((name) => [name]),
  constraints,
}

/** The body rows of a page's marked tables, by table name: each row's cells, without backticks. */
function tablesIn(markdown: string): ReadonlyMap<string, Rows> {
  const tables = new Map<string, Rows>()
  for (const [, name = '', block = ''] of markdown.matchAll(/^<!-- table: ([\w-]+) -->\n([^]*?)<!-- end -->/gm)) {
    const lines = block.replaceAll(/^\|.*\n\|[-:| ]+$/gm, '').match(/^\|.*/gm) ?? []
    const rows = lines.map((line) => line.replaceAll('`', '').split(/(?<!\\)\|/).slice(1, -1).map((cell) => cell.trim()))
    const items = [...block.matchAll(/^- `(\w+)`(.*)/gm)].map(([, first = '', rest = '']) => [first, rest])
    // Fault kinds are shown in groups, so each quoted word counts as a row.
    const words = name === 'faults' ? /`([\w-]+)`/g : name.endsWith('errors') ? /^### `(\w+)`$/gm : undefined
    const shown = words === undefined ? [...rows, ...items] : [...block.matchAll(words)].map(([, word = '']) => [word])
    tables.set(name, [...(tables.get(name) ?? []), ...shown])
  }
  return tables
}

/** Words and numbers, the latter without thousands separators. */
function tokensOf(cells: readonly string[]): readonly string[] {
  return cells.join(' ').replaceAll(/(?<=\d),(?=\d{3})/g, '').match(/\w+(?:[.-]\w+)*/g) ?? []
}

function isSameRow([shownName, ...cells]: readonly string[], [name, ...values]: readonly string[]): boolean {
  return shownName === name && hasInOrder(tokensOf(cells), tokensOf(values))
}

/** Where the marked tables of a page differ from the code. Rows may be in any order. */
export function tableProblems(markdown: string): readonly string[] {
  const tables = tablesIn(markdown)
  const marked = new Set([...markdown.matchAll(/<!-- *table: *([\w-]+)/g)].map(([, name = '']) => name))
  return [...marked].flatMap((table) => {
    const shown = tables.get(table)
    if (shown === undefined) return [`${table} is marked, but its block cannot be read`]
    const expected = TABLES[table]?.() ?? []
    if (expected.length === 0) return [`there is no table ${table}; there are ${Object.keys(TABLES).join(', ')}`]
    const missing = expected.filter((row) => !shown.some((cells) => isSameRow(cells, row)))
    const stale = shown.filter((cells) => !expected.some((row) => isSameRow(cells, row)))
    return [
      ...missing.map((row) => `${table} needs a row with: ${row.join(' | ')}`),
      ...stale.map(([name]) => `${table} has a row that differs from the code: ${name}`),
    ]
  })
}

/** Identifiers and numbers, the latter without separators. */
function codeTokensOf(code: string): readonly string[] {
  return code.replaceAll(/(?<=\d)[_,](?=\d{3})/g, '').match(/\d+\.\d+|\w+/g) ?? []
}

function hasInOrder(tokens: readonly string[], wanted: readonly string[]): boolean {
  let position = 0
  return wanted.every((token) => (position = tokens.indexOf(token, position) + 1) > 0)
}

/** The names and defaults that a page's markers promise, and that its code blocks and code spans lack. */
export function exampleProblems(markdown: string): readonly string[] {
  const spans = markdown.replaceAll(/^```[^]*?^```$/gm, '').match(/`.+?`/g) ?? []
  const lines = [...blocksIn(markdown).flatMap(({ text }) => text.split('\n')), ...spans].map(codeTokensOf)
  return [...markdown.matchAll(/<!-- (names|defaults): (.*) -->/g)].flatMap(([, kind, tables = '']) => tables.split(' ').flatMap((table) => {
    const rows = TABLES[table]?.().map((row) => (kind === 'names' ? row.slice(0, 1) : row).join(' ')) ?? []
    if (rows.length === 0) return [`there is no table ${table}`]
    return rows.filter((row) => !lines.some((line) => hasInOrder(line, codeTokensOf(row)))).map((row) => `${table} needs code with: ${row}`)
  }))
}
