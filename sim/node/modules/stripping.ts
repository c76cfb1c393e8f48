/** Strips types with Node itself, which reads no `tsconfig.json`, and finds where that differs from what the file's project asks. */
import { withoutWarnings } from '../../service/main-process.ts'
import { NodeModule } from '../realms.ts'
import { type Source, withoutHashbang } from './scripts.ts'
import { END, endsOperand, type Token, tokenize } from './tokens.ts'
import { definesClassFields, type Unit } from './unit.ts'

export interface NeedsCompiler {
  /** What Node cannot do, with the name of the option. */
  readonly obstacle: string
  /** Whether the only obstacle is that the file should become CommonJS. */
  readonly isModule?: boolean
}

export function stripTypes({ path, text, format, project }: Unit): Omit<Source, 'filename'> | NeedsCompiler {
  if (path.endsWith('x')) return { obstacle: 'the option jsx needs a compiler' }
  let stripped: string
  try {
    stripped = withoutWarnings(() => NodeModule.stripTypeScriptTypes(text))
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    if (code === 'ERR_INVALID_TYPESCRIPT_SYNTAX') throw new SyntaxError(`${message} (${path})`, { cause })
    return { obstacle: message }
  }
  const tokens = tokenize(withoutHashbang(stripped))
  if (format === 'commonjs' && hasModuleSyntax(tokens)) {
    return {
      obstacle: 'an export or import statement in CommonJS needs a compiler for the option module',
      isModule: true,
    }
  }
  if (hasDecorators(tokens)) {
    const options = ['experimentalDecorators', 'emitDecoratorMetadata'].filter((name) => project?.[name] === true)
    return { obstacle: `${['decorators', ...options].join(' and ')} need a compiler` }
  }
  if (project === undefined) return { text: stripped, origin: 'file' }
  if (!definesClassFields(project) && hasFieldThatDefiningChanges(tokens)) {
    return {
      obstacle:
        'its class fields need a compiler, since useDefineForClassFields is off, as it is for a target before ES2022 (set it to true if Node itself runs this file)',
    }
  }
  return {
    text: project['verbatimModuleSyntax'] === true ? stripped : withoutUnusedImports(stripped, tokens),
    origin: 'file',
    isStrict: (project['alwaysStrict'] ?? project['strict']) === true,
  }
}

export function hasModuleSyntax(tokens: readonly Token[]): boolean {
  return tokens.some((_, index) => startsDeclaration(tokens, index))
}

export function hasDecorators(tokens: readonly Token[]): boolean {
  return tokens.some((token) => token.text === '@')
}

function startsDeclaration(tokens: readonly Token[], index: number): boolean {
  const { kind, text, depth } = tokens[index] ?? END
  const next = tokens[index + 1]?.text
  return kind === 'word' && depth === 0 && (text === 'export' || (text === 'import' && next !== '(' && next !== '.'))
}

/** Defining differs from assigning for a public field that has no value, or that may have a setter in a base class. */
function hasFieldThatDefiningChanges(tokens: readonly Token[]): boolean {
  return tokens.some(({ kind, text, depth }, index) => {
    if (kind !== 'word' || text !== 'class' || [':', '('].includes(tokens[index + 1]?.text ?? '')) return false
    let open = index
    while (open < tokens.length && (tokens[open]?.text !== '{' || tokens[open]?.depth !== depth)) open++
    const hasBase = tokens.slice(index, open).some((token) => token.text === 'extends')
    return fieldsOf(tokens, open).some(({ hasValue }) => hasBase || !hasValue)
  })
}

const BEFORE_NAME = ['async', 'function', 'class', 'get', 'set', 'static']

/** The public fields of the class body that begins at `open`. */
function fieldsOf(tokens: readonly Token[], open: number): { readonly hasValue: boolean }[] {
  const fields = []
  for (
    let index = open + 1;
    index < (tokens[open]?.partner ?? 0);
    index = Math.max(index, tokens[index]?.partner ?? 0) + 1
  ) {
    const [before = END, name = END] = tokens.slice(index - 1, index + 1)
    const after = tokens[(name.partner ?? index) + 1] ?? END
    const isKey =
      name.text === '['
        ? ['{', '}', ';', 'static'].includes(before.text)
        : name.kind === 'word' || name.kind === 'string'
    const startsMember = index === open + 1 || before.text === ';' || endsOperand(before)
    if (
      !isKey ||
      !startsMember ||
      /^(?:#|in$|instanceof$)/.test(name.text) ||
      ['function', 'class'].includes(before.text)
    )
      continue
    const endsLine = after.startsLine && after.text !== '(' && !BEFORE_NAME.includes(name.text)
    if (endsLine || ['=', ';', '}'].includes(after.text)) fields.push({ hasValue: after.text === '=' })
  }
  return fields
}

/** TypeScript drops the imports that only types use. Blanks keep every position. */
function withoutUnusedImports(text: string, tokens: readonly Token[]): string {
  const statements = tokens.flatMap((token, index) =>
    token.text === 'import' && startsDeclaration(tokens, index) ? [importAt(tokens, index)] : [],
  )
  const inImports = new Set(statements.flat())
  const used = new Set(
    tokens.filter((token) => token.kind === 'word' && !inImports.has(token)).map((token) => token.text),
  )
  const dropped = statements.flatMap((statement) => unusedIn(statement, used))
  let [kept, position] = ['', 0]
  for (const { start, end, text: word } of dropped) {
    // The semicolon keeps the statements around it apart.
    kept += text.slice(position, start) + (word === 'import' ? ';' : '').padEnd(end - start)
    position = end
  }
  return kept + text.slice(position)
}

/** The tokens of an import statement, with its attributes. */
function importAt(tokens: readonly Token[], start: number): readonly Token[] {
  let end = start
  while (end < tokens.length && (tokens[end]?.kind !== 'string' || tokens[end]?.depth !== 0)) end++
  if (tokens[end + 1]?.text === 'with') end = tokens[end + 2]?.partner ?? end
  return tokens.slice(start, end + 1)
}

/** The whole statement if nothing of it is used, and otherwise the unused names in its braces. */
function unusedIn(statement: readonly Token[], used: ReadonlySet<string>): readonly Token[] {
  const clause = statement.slice(
    1,
    statement.findIndex(({ kind, depth }) => kind === 'string' && depth === 0),
  )
  if (clause.length === 0) return []
  const entries: Token[][] = [[]]
  for (const token of clause.slice(0, -1).filter(({ text }) => text !== '{' && text !== '}')) {
    entries.at(-1)?.push(token)
    if (token.text === ',') entries.push([])
  }
  const unused = entries.filter((entry) => !used.has(entry.findLast(({ kind }) => kind === 'word')?.text ?? ''))
  return unused.length === entries.length ? statement : unused.flat().filter(({ depth }) => depth > 0)
}
