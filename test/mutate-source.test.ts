import { expect, it } from 'vitest'
import { mutateSource } from './mutate-source.ts'

const ORIGINAL = "reply('taken', (vote) => vote.round)"

it.each([
  ['as written', ORIGINAL],
  ['double quotes', 'reply("taken", (vote) => vote.round)'],
  ['no spaces and a bare parameter', "reply('taken',vote=>vote.round)"],
  ['line breaks and a trailing comma', "reply(\r\n\t'taken',\r\n\t(vote) =>\r\n\t\tvote\r\n\t\t\t.round,\r\n)"],
  ['comments', "reply('taken', // it's held\n /* by */ (vote) => vote.round)"],
])('A mutant matches with %s', (_, code) => {
  const files = { 'a.ts': `before(); ${code}; after()`, 'b.ts': 'other()' }
  expect(mutateSource(files, ORIGINAL, 'grant()')).toEqual({ 'a.ts': 'before(); grant(); after()', 'b.ts': 'other()' })
})

it('A mutant matches across statements, with or without semicolons', () => {
  expect(mutateSource({ 'a.ts': 'a = 1; b = 2;' }, 'a = 1\nb', 'c')).toEqual({ 'a.ts': 'c = 2;' })
})

it.each([
  ['only part of a name', { 'a.ts': 'isReady = nowhere' }, 0],
  ['only a comment or a string', { 'a.ts': '// isReady = now\nlog("isReady = now")' }, 0],
  ['two places', { 'a.ts': 'isReady = now', 'b.ts': 'isReady=now' }, 2],
])('A mutant that matches %s is refused', (_, files, count) => {
  expect(() => mutateSource(files, 'isReady = now', '')).toThrow(`not ${count} times`)
})
