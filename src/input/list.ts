/** Lists written as one text: an environment variable, a command-line argument or a file. */
import { OVERLONG } from '../errors.ts'
import { unquote } from './text.ts'

/** `//` needs a space after it, because a base64 key can begin with two slashes. */
const COMMENT = /(?<=^|[\s,;])(?:#|\/\/(?=\s|$)).*/g
const SEMICOLON_COMMENT = /^[ \t\ufeff]*;.*/gm
/**
 * One line that is a list although it begins with a semicolon, as after `LIST="$LIST;$entry"`: it has a second one, or is
 * a single word without a line end.
 */
const LEADING_SEPARATOR = /^\s*;(?:\S+ *| ?[^\s;]* ?;.*(?:[\r\n]\s*)?)$/
/** The quote tells it from an IPv6 address in brackets. */
const JSON_ARRAY = /^\[\s*(["'][^]*)?\]$/
/** A variable of a shell, Kubernetes or a template, which may contain separators: `${X}`, `$(X)`, `{{ x }}`. */
export const VARIABLE: RegExp = /\{\{.{0,200}?\}\}|\$\{[^{}\n]{0,200}\}|\$\([^()\n]{0,200}\)/
const ENTRY = new RegExp(String.raw`(?:${VARIABLE.source}|[^\s,;|])+`, 'g')

/** Whether an entry contains a variable in one of those forms, as `$X`, or as cmd.exe's `%X%`. */
export function hasVariable(entry: string): boolean {
  return /\$[\w({]|\{\{|%\w+%/.test(entry)
}

export function withoutComments(text: string): string {
  const rest = text.replace(COMMENT, '')
  return LEADING_SEPARATOR.test(rest) ? rest : withoutSemicolonComments(rest)
}

/** Without the lines that begin with a semicolon, as in an INI file. */
export function withoutSemicolonComments(text: string): string {
  return text.replace(SEMICOLON_COMMENT, '')
}

/** The entries of a list, without padding, quotes, comments and empty entries. One with an overlong entry stays whole. */
export function splitList(text: string): string[] {
  const list = unquote(withoutComments(text)).replace(JSON_ARRAY, '$1')
  if (list.length > OVERLONG && list.split(/[\s,;|]+/).some(({ length }) => length > OVERLONG)) return [text]
  return (list.match(ENTRY) ?? []).map(unquote).filter((entry) => entry !== '')
}
