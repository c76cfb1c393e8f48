/** The program as a function of its words: finds the command, helps, and turns whatever is thrown into a message and a status. */
import { createRequire } from 'node:module'
import { escaped } from '../input/characters.ts'
import { thrownText } from '../input/thrown.ts'
import { fixedWord } from '../input/text.ts'
import { type Argument, type Command, type Console, notKnown, type Status, STATUSES, UsageError } from './command.ts'
import { print, widthOf, wrapped } from './text.ts'

export interface Program {
  readonly what: string
  /** Key: the first word. */
  readonly commands: Readonly<Record<string, Command>>
  /** How it can end. */
  readonly statuses: readonly Status[]
  /** Stands below the arguments of each command. */
  readonly hint?: string
}

export async function runProgram(program: Program, words: readonly string[], console: Console): Promise<Status> {
  try {
    return await runCommand(program, words, console)
  } catch (error) {
    const isUsage = error instanceof UsageError
    print(console.errors, isUsage ? wrapped(usageText(error, words), widthOf(console.errors), 4) : [thrownText(error)])
    return isUsage ? 'usage' : 'crash'
  }
}

/** A message may quote any argument, so its line breaks are known to be its own only if no argument has one. */
function usageText({ message }: UsageError, words: readonly string[]): string {
  return words.some((word) => word.includes('\n')) ? escaped(message) : message
}

async function runCommand(program: Program, [first, ...words]: readonly string[], console: Console): Promise<Status> {
  const name = fixedWord(first, ['help', ...Object.keys(program.commands)])
  const width = widthOf(console.output)
  if (name === '--version') {
    const { version } = createRequire(import.meta.url)('rollcall/package.json') as { readonly version: string }
    print(console.output, [`rollcall ${version}`])
    return 'passed'
  }
  const topic = fixedWord(words[0], Object.keys(program.commands))
  if (name === 'help' && topic !== undefined && Object.hasOwn(program.commands, topic)) return runCommand(program, [...words, '--help'], console)
  if (name === undefined || name === 'help' || isHelp(name)) {
    print(console.output, generalHelp(program, console.program, width))
    return name === undefined ? 'usage' : 'passed'
  }
  const command = Object.hasOwn(program.commands, name) ? program.commands[name] : undefined
  if (command === undefined) throw notKnown(name, Object.keys(program.commands))
  if (command.hasOwnHelp || !words.some(isHelp)) return command.run(words, console)
  print(console.output, commandHelp(`${console.program} ${name}`, command, width, program.hint))
  return 'passed'
}

function isHelp(word: string): boolean {
  return word === '--help' || word === '-h'
}

/** Fits a screen of 80 columns and 24 lines: of each command only the first sentence, and an example if it has flags. */
function generalHelp({ what, commands, statuses }: Program, program: string, width: number): readonly string[] {
  const label = Math.max(...Object.keys(commands).map((name) => name.length)) + 4
  return [
    what,
    ...wrapped(`${program} <command> --help lists the arguments of a command.`, width),
    '',
    ...Object.entries(commands).flatMap(([name, { what, example, table }]) => [
      ...wrapped(`  ${name}`.padEnd(label) + what.replace(/(?<=\.) [^]*/, ''), width, label - 2),
      ...(Object.keys(table).length === 0 ? [] : wrapped(`${' '.repeat(label)}${name} ${example}`, width, 2)),
    ]),
    'Exit status:',
    ...statuses.flatMap((status) => {
      const { code, when } = STATUSES[status]
      const label = `${String(code).padStart(5)}  ${status.padEnd(11)}  `
      return wrapped(label + when, width, label.trimStart().length)
    }),
  ]
}

function commandHelp(called: string, { what, example, table, operands }: Command, width: number, hint = ''): readonly string[] {
  return [
    ...wrapped(what, width),
    '',
    ...(operands === undefined ? [] : [`  ${operands.form}`, ...wrapped(`      ${operands.what}`, width)]),
    ...Object.entries<Argument>({ ...table, help: { what: 'prints this help' } }).flatMap(([name, { form, what, example, repeats }]) => [
      ...wrapped(`  --${name}${form === undefined ? '' : ` ${form}`}${repeats === true ? ' ...' : ''}`, width, 4),
      ...wrapped(`      ${what}${example === undefined ? '' : ` (example: ${example})`}`, width),
    ]),
    '',
    ...wrapped(`Arguments marked ... can be repeated. Durations need a unit: 500ms, 1m30s, 2h. ${hint}`.trimEnd(), width),
    '',
    ...wrapped(`Example: ${called} ${example}`, width, 2),
  ]
}
