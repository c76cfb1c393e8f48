/**
 * Checks the signatures of the API page against the public types that `test/package/public` records.
 *
 * A comment names the class, interface or entry point to which the list items below it belong, up to the next heading.
 * An item's first line is a signature, followed by any other names that have the same one:
 *
 *     <!-- signatures: Topic -->
 *     - `on(event: 'gap', handler: (gap: TopicGap) => void): this`, `once`, `off`
 *
 * Anywhere on the page, `Name { field: type }` shows all fields of a type, and `Name = type` shows an alias.
 * A type that the page does not name must have a comment, which an editor shows.
 */
import { read, repositoryFiles } from '../repository.ts'

const ENTRIES = [
  'rollcall',
  'rollcall/socket.io',
  'rollcall/objects',
  'rollcall/tasks',
  'rollcall/sim',
  'rollcall/sim/arbitraries',
  'rollcall/sim/backends',
]

/** Users implement the first, and the second is shown as a part of `ClusterPool`. */
const WITHOUT_LIST = ['LeaseStore', 'Pool']

/** The type parameters that are passed on from a cluster or a simulation. */
const IMPLIED = /^[MDPSVC]\b/

interface Declaration {
  readonly entry: string
  readonly kind: string
  /** What follows the name and precedes the members. */
  readonly head: string
  readonly members: readonly string[]
  /** The heads of a function's further overloads. */
  readonly overloads: readonly string[]
}

function declarationsOf(entry: string): [string, Declaration][] {
  const statements = read(`test/package/public/${entry.replaceAll('/', '.')}.txt`).split('\n\n')
  return statements.flatMap((statement) => {
    // Only the first overload of a function is marked as exported.
    const [, kind, name = '', rest = ''] = /^export (?:declare )?(\w+) (\w+)(.*(?:\n\W.*)*)/.exec(statement) ?? []
    if (kind === undefined) return []
    const hasMembers = kind === 'class' || kind === 'interface'
    const head = hasMembers ? rest.slice(0, rest.indexOf('\n')) : rest
    const members = hasMembers ? (rest.match(/^ {4}[\w[].*(?:\n(?: {5}| {4}\}).*)*/gm) ?? []) : []
    const overloads = statement.match(/(?<=^declare function \w+)[<(].*(?:\n\W.*)*/gm) ?? []
    return [[name, { entry, kind, head, members, overloads }]]
  })
}

/** The library's exports that have a comment. */
const COMMENTED = new Set(
  repositoryFiles()
    .filter((path) => /^src\/.*\.ts$/.test(path))
    .flatMap((path) => [...read(path).matchAll(/\*\/\nexport (?:type|interface|const) (\w+)/g)])
    .map(([, name]) => name),
)

const DECLARATIONS = new Map(ENTRIES.flatMap(declarationsOf))

/** The items of the list in angle brackets that begins at `from`, and the position after it. */
function listAt(text: string, from: number): { items: string[]; end: number } {
  const items: string[] = []
  let start = from + 1
  let depth = 0
  for (const { 0: token, index } of text.slice(from).matchAll(/=>|[<([{,}\])>]/g)) {
    if ('<([{'.includes(token)) depth++
    if ('}])>'.includes(token)) depth--
    if (depth === 0 || (depth === 1 && token === ',')) {
      items.push(text.slice(start, from + index).trim())
      start = from + index + 1
    }
    if (depth === 0) break
  }
  return { items, end: start }
}

function withList(name: string, items: readonly string[]): string {
  return items.length === 0 ? name : `${name}<${items.join(', ')}>`
}

/** Unwraps the wrappers, and cuts the arguments of rollcall's own types at the first implied one. */
function shortTypes(text: string): string {
  const match = /\b[A-Z]\w*(?=<)/.exec(text)
  if (match === null) return text
  const [name] = match
  const { items, end } = listAt(text, match.index + name.length)
  const all = items.map(shortTypes)
  const implied = DECLARATIONS.has(name) ? all.findIndex((item) => IMPLIED.test(item)) : -1
  // `WithText` only widens its argument.
  const type = name === 'WithText' ? all[0] : withList(name, implied < 0 ? all : all.slice(0, implied))
  return `${text.slice(0, match.index)}${type}${shortTypes(text.slice(end))}`
}

/** Reduces the type parameters after a leading name to the names of those that are not implied. */
function shortParameters(text: string): string {
  const name = /^\w+(?=<)/.exec(text)?.[0]
  if (name === undefined) return text
  const { items, end } = listAt(text, name.length)
  const shown = items.filter((item) => !IMPLIED.test(item)).map((item) => item.replace(/ .*/, ''))
  return withList(name, shown) + text.slice(end)
}

/** A declaration as the page writes it. */
function signatureOf(declared: string): string {
  const line = declared
    .trim()
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/;(?= \}|$)/g, '')
    .replaceAll(/\breadonly (?=\w+\??:)/g, '')
    .replaceAll(/(?<=\?: \w+) \| undefined/g, '')
    .replace(/^get (\w+)\(\)/, '$1')
    .replace(/\.\.\.args: undefined extends M \? \[(.*?)\] : \[.*\]/, '$1')
  return shortTypes(shortParameters(line))
}

function nameOf(signature: string): string {
  return /^(?:\[[\w.]+\]|(?:new )?\w+)/.exec(signature)?.[0] ?? signature
}

function isError(name: string): boolean {
  return / extends \w*Error /.test(DECLARATIONS.get(name)?.head ?? '')
}

/** With those that an interface inherits, and without the constructor of an error. */
function membersOf(name: string): string[] {
  const { kind, head = '', members = [] } = DECLARATIONS.get(name) ?? {}
  const bases = kind === 'interface' ? (/ extends (.*)/.exec(head)?.[1]?.match(/\w+/g) ?? []) : []
  const own = members.map((member) => signatureOf(member).replace(/^constructor/, `new ${name}`))
  return [...own.filter((member) => !(isError(name) && member.startsWith('new '))), ...bases.flatMap(membersOf)]
}

/** The fields of a type, or what an alias stands for. */
function shapeOf(name: string): string {
  const { kind, head = '' } = DECLARATIONS.get(name) ?? {}
  return kind === 'type' ? signatureOf(name + head) : `${name} { ${membersOf(name).join('; ')} }`
}

/** What the page must list for an entry point: its functions, errors and constructors. */
function exportsOf(entry: string): string[] {
  return [...DECLARATIONS].flatMap(([name, { kind, head, overloads, entry: from }]) => {
    if (from !== entry) return []
    if (kind === 'function') return [head, ...overloads].map((each) => signatureOf(name + each))
    if (isError(name)) return [shapeOf(name)]
    // The constructor of Cluster is listed with its members.
    return name === 'Cluster' ? [] : membersOf(name).filter((member) => member.startsWith('new '))
  })
}

/** The declared signatures of each entry point and type. */
const DECLARED = new Map([
  ...ENTRIES.map((entry) => [entry, exportsOf(entry)] as const),
  ...[...DECLARATIONS.keys()].map((name) => [name, membersOf(name)] as const),
])

/** The listed signatures, by the name in their marker. */
function listsIn(markdown: string): Map<string, string[]> {
  const lists = new Map<string, string[]>()
  for (const [, owner = '', block = ''] of markdown.matchAll(/^<!-- signatures: (\S+) -->$((?:\n(?!#|<!--).*)*)/gm)) {
    const signatures = (block.match(/^- .*/gm) ?? []).flatMap((item) => {
      const [first = item, ...others] = [...item.matchAll(/`(.*?)`/g)].map(([, code = '']) => code)
      return [first, ...others.map((name) => first.replace(nameOf(first), name))]
    })
    lists.set(owner, [...(lists.get(owner) ?? []), ...signatures])
  }
  return lists
}

/** One overload of a member is enough. */
function listProblems(owner: string, shown: readonly string[]): string[] {
  const declared = DECLARED.get(owner) ?? []
  const missing = declared.filter((signature) => !shown.some((each) => nameOf(each) === nameOf(signature)))
  const wrong = shown.filter((signature) => !declared.includes(signature))
  return [
    ...missing.map((signature) => `${owner} needs ${signature}`),
    ...wrong.map((signature) => {
      const right = declared.findLast((each) => nameOf(each) === nameOf(signature))
      return right === undefined ? `${owner} has no ${nameOf(signature)}` : `${owner} declares ${right}`
    }),
  ]
}

/** Where the page differs from the declarations, or leaves one out. */
export function signatureProblems(markdown: string): readonly string[] {
  const lists = listsIn(markdown)
  const code = [...markdown.replaceAll(/^```[^]*?^```$/gm, '').matchAll(/`(.*?)`/g)].map(([, text = '']) => text)
  const words = new Set(code.join(' ').match(/\w+/g))
  const namesOf = (test: (declaration: Declaration) => boolean): string[] =>
    [...DECLARATIONS].filter(([, declaration]) => test(declaration)).map(([name]) => name)

  const withMethods = namesOf(
    ({ entry, members }) => entry === 'rollcall' && members.some((member) => /^ +(?!constructor)\w+[(<]/.test(member)),
  )
  const owners = new Set([...ENTRIES, ...withMethods.filter((name) => !WITHOUT_LIST.includes(name)), ...lists.keys()])
  const shapes = code.filter((text) => /^[A-Z]\w+ [{=] /.test(text))
  const toName = namesOf(({ entry, kind }) => entry === 'rollcall' || kind === 'const' || kind === 'class')
  const unexplained = toName.filter((name) => !words.has(name) && !COMMENTED.has(name))
  return [
    ...[...owners].flatMap((owner) => listProblems(owner, lists.get(owner) ?? [])),
    ...shapes.filter((text) => text !== shapeOf(nameOf(text))).map((text) => `the type is ${shapeOf(nameOf(text))}`),
    ...unexplained.map((name) => `the export ${name} is not named`),
  ]
}
