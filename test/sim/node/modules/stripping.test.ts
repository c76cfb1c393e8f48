import { expect, it } from 'vitest'
import { stripTypes } from '../../../../sim/node/modules/stripping.ts'

const strip = (text, project) => stripTypes({ path: 'main.ts', text, format: 'module', project })

it.each([
  ['class A { a: number }', true],
  ['class A { static a?: number; b() {} }', true],
  ['class A { a = 1\n private b: string\n c() {} }', true],
  ["class A { b() {} 'a': number }", true],
  ['class A { a = 1; [key]: number }', true],
  ['const A = class { a = () => class { b!: 1 } }', true],
  ['class A extends mixin({}) { a = 1 }', true],
  ['class A { a = 1; static b = c\n d = e.f\n g = async function h() {}\n i = j[k]\n l = class M {} }', false],
  ['class A extends B { #a = 1; #b; declare c: 1; get d() {} static async *e() {} [f]() {} static { g = 1 } }', false],
  ['abstract class A { abstract a: 1; [key: string]: 1 }', false],
  ['const a = { class: 1, b: { c } }; a.class; if (a) { b }', false],
])('With a target before ES2022, %j needs a compiler: %s', (text, needsCompiler) => {
  expect('obstacle' in strip(text, { target: 'ES2020' })).toBe(needsCompiler)
  expect(strip(text, { target: 'ES2022' })).toHaveProperty('text')
})

it.each([
  ["import { A } from 'a'\nlet b: A", '; let b'],
  ["import { type A } from 'a'", ';'],
  ["import A, * as B from 'a' with { type: 'json' }", ';'],
  ["import { A, b, c as C, 'd' as e, } from 'a'; b(e)", "import { b, 'd' as e, } from 'a'; b(e)"],
  ["import A, { b } from 'a'; export { b }", "import A, { b } from 'a'; export { b }"],
  ["import { a, B } from 'a'; `${a}`; c.B", "import { a, } from 'a'; `${a}`; c.B"],
  ["import 'a'; import('b'); import.meta", "import 'a'; import('b'); import.meta"],
])('%j keeps only the imports that its code uses, and every position', (text, kept) => {
  const stripped = strip(text, {}).text
  expect([stripped.replaceAll(/\s+/g, ' ').trim(), stripped.length]).toEqual([kept, text.length])
})

it.each([undefined, { verbatimModuleSyntax: true }])('Every import stays with the options %j', (project) => {
  expect(strip("import { A } from 'a'", project).text).toBe("import { A } from 'a'")
})
