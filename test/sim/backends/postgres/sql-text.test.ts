import { expect, it } from 'vitest'
import { withoutPasswords } from '../../../../sim/backends/postgres/server/passwords.ts'
import { splitScript } from '../../../../sim/backends/postgres/server/split-script.ts'

it.each([
  String.raw`SELECT ';', 'it''s;', '\', "a;b";`,
  String.raw`SELECT E'\';', e'a''\';', date'\';`,
  'SELECT a$b$, $1, $$;$$, $é$ $$; $é$, c$b$;',
  "SELECT /* ; /* ' */ ; */ 1 -- ;'\n;",
  'CREATE RULE r AS ON INSERT TO t DO (NOTIFY a; NOTIFY b);',
  'CREATE FUNCTION f() RETURNS int begin atomic SELECT CASE WHEN true THEN 1 END; SELECT 2; END;',
  'BEGIN;',
  String.raw`\restrict abc`,
])('%s is one statement', (statement) => {
  const script = `\uFEFF-- first;\r\n${statement}\r\n/* last */ END`
  expect([...splitScript(script)].map(({ text }) => text)).toEqual([statement, 'END'])
})

it('leaves an unfinished comment to Postgres', () => {
  expect([...splitScript(' /* SELECT 1')]).toEqual([{ text: '/* SELECT 1', offset: 1 }])
})

it.each([
  "CREATE USER app PASSWORD 'a''secret'",
  "alter role app encrypted password\nE'secret'",
  'ALTER ROLE app PASSWORD "secret"',
  "SELECT 'user = app password = secret'",
  'ALTER ROLE app PASSWORD $$secret$$',
  "DO $$ BEGIN EXECUTE format('ALTER ROLE app PASSWORD %L', 'secret'); END $$",
  "CREATE SUBSCRIPTION s CONNECTION 'user=app password=secret'",
  "SELECT 'postgres://app:secret@db'",
])('hides the password of %s', (sql) => {
  expect(withoutPasswords(sql)).toMatch(/app[^]*\*\*\*$/)
  expect(withoutPasswords(sql)).not.toContain('secret')
})

it('shows a query that only names a column', () => {
  const sql = "SELECT password FROM users WHERE site = 'http://a:80/@b'"
  expect(withoutPasswords(sql)).toBe(sql)
})
