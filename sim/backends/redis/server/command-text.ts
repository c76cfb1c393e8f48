/** Commands and replies as short text for people, without passwords. */
import { startOf } from '../../../kernel/long-lines.ts'
import type { Value } from './core.ts'

/** A command's arguments share a line, and a reply is often one small JSON value. */
const ARGUMENT_BYTES = 60
const VALUE_BYTES = 90
const WORDS = 24
const SCRIPT_KEYS = 2
const SHA_DIGITS = 8
const ITEMS = 6
const DEPTH = 3

/** By command: the argument after which a password may follow. */
const BEFORE_PASSWORD: ReadonlyMap<string, RegExp> = new Map([
  ['HELLO', /^auth$/i],
  ['MIGRATE', /^auth2?$/i],
  ['ACL', /^setuser$/i],
  ['CONFIG', /(?:pass|auth)$/i],
  ['SENTINEL', /pass$/i],
])

/** `name` is in upper case. */
export function commandText(name: string, args: readonly Buffer[]): string {
  const visible = visibleCount(name, args)
  const words = [name, ...args.slice(0, Math.min(visible, WORDS)).map((arg) => wordText(arg, ARGUMENT_BYTES))]
  if (name.startsWith('EVAL')) shortenScriptCall(words)
  if (visible < args.length) words.push('(hidden)')
  else if (args.length > WORDS) words.push(`(${args.length - WORDS} more)`)
  return words.join(' ')
}

export function replyText(name: string, args: readonly Buffer[], reply: Value | undefined): string {
  if (reply === undefined) return 'OK'
  // An error may quote the arguments.
  if (reply.kind === 'error' && visibleCount(name, args) < args.length) return reply.code ?? 'ERR'
  return valueText(reply, DEPTH)
}

/** Queues pass the same dozen keys to each call, which would leave no room for its arguments. */
function shortenScriptCall(words: string[]): void {
  const [name, script, keyCount] = words
  if (name?.startsWith('EVALSHA') && script !== undefined) words[1] = `${script.slice(0, SHA_DIGITS)}…`
  const omitted = Number(keyCount) - SCRIPT_KEYS
  if (omitted > 1) words.splice(3 + SCRIPT_KEYS, omitted, `(${omitted} more keys)`)
}

function visibleCount(name: string, args: readonly Buffer[]): number {
  if (name === 'AUTH') return 0
  const pattern = BEFORE_PASSWORD.get(name)
  const index = pattern === undefined ? -1 : args.findIndex((arg) => pattern.test(String(arg)))
  return index === -1 ? args.length : index + 1
}

function valueText({ kind, value, items, entries, code, message }: Value, depth: number): string {
  if (kind === 'error') return [code ?? [], message].flat().join(' ')
  const parts = items ?? entries?.slice(0, ITEMS).flat()
  if (parts === undefined) return Buffer.isBuffer(value) ? wordText(value, VALUE_BYTES) : String(value ?? 'nil')
  const shown = parts.slice(0, depth === 0 ? 0 : ITEMS).map((part) => valueText(part, depth - 1))
  return `[${(shown.length < parts.length ? [...shown, '…'] : shown).join(', ')}]`
}

function wordText(bytes: Buffer, mostBytes: number): string {
  const start = bytes.toString('utf8', 0, mostBytes + 1)
  // The cut may split a character. One more byte tells a decimal point from a full stop.
  const next = bytes.toString('latin1', mostBytes + 1, mostBytes + 2)
  const text = bytes.length > mostBytes ? `${startOf(start + next, start.length - 1)}…` : start
  if (/\ufffd|[^\P{Cc}\s]/u.test(text)) return `(${bytes.length} bytes)`
  return /^\S+$/.test(text) ? text : JSON.stringify(text)
}
