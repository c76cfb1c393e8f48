import { expect, it } from 'vitest'
import { commandText, replyText } from '../../../sim/backends/redis/server/command-text.ts'

function parsed(line: string): [string, Buffer[]] {
  const [name, ...args] = line.split(' ')
  return [name, args.map((arg) => Buffer.from(arg))]
}

it.each([
  'AUTH secret',
  'AUTH user secret',
  'HELLO 3 auth user secret',
  'ACL setuser user on >secret',
  'CONFIG SET requirepass secret',
  'CONFIG SET masterauth secret',
  'MIGRATE host 6379 key 0 100 AUTH2 user secret',
  'SENTINEL SET main auth-pass secret',
])('hides the password of %s, also in its error', (line) => {
  expect(commandText(...parsed(line))).toMatch(/^(?!.*secret).* \(hidden\)$/)
  expect(replyText(...parsed(line), { kind: 'error', code: 'ERR', message: line })).toBe('ERR')
})

it.each([
  ['SET auth yes', 'SET auth yes'],
  ['SET \u0001\u0002 a\nb', 'SET (2 bytes) "a\\nb"'],
  [`GET a${'é'.repeat(99)}`, `GET a${'é'.repeat(29)}…`],
  [`SET a {"${'a'.repeat(55)}":57,"${'b'.repeat(55)}":1}`, `SET a {"${'a'.repeat(55)}":…`],
  [`SET a ${'a'.repeat(56)}:503.Retry`, `SET a ${'a'.repeat(56)}:503…`],
  [`SET a ${'a'.repeat(56)}:503.75`, `SET a ${'a'.repeat(56)}:…`],
  [`DEL${' a'.repeat(30)}`, `DEL${' a'.repeat(24)} (6 more)`],
  ['EVALSHA 0123456789abcdef 5 a b c d e job-7', 'EVALSHA 01234567… 5 a b (3 more keys) job-7'],
])('writes command %# briefly', (line, text) => {
  expect(commandText(...parsed(line))).toBe(text)
})

it('shows a small JSON value of a reply whole', () => {
  const json = `{"${'a'.repeat(80)}":57}`
  expect(replyText(...parsed('GET a'), { kind: 'bulk-string', value: Buffer.from(json) })).toBe(json)
})
