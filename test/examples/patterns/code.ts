/** Takes code from the manual, and runs it. */
import assert from 'node:assert/strict'
import { transformSync } from 'rolldown/utils'
import * as rollcall from '../../../src/index.ts'
import { blocksIn } from '../../readme/programs.ts'
import { read } from '../../repository.ts'

function withoutTypes(code: string): string {
  const { code: stripped, errors } = transformSync('code.ts', code, { sourceType: 'module' })
  assert.deepEqual(errors, [])
  return stripped
}

/** The one block of code on the page that contains `marker`. */
export function shown(page: string, marker: string): string {
  const blocks = blocksIn(read(page)).filter(({ language, text }) => /^[jt]s$/.test(language) && text.includes(marker))
  assert.equal(blocks.length, 1, `${page} must have one block of code with ${marker}`)
  return blocks[0].text
}

/** The lines from the first that contains `first` to the next that matches `last`. */
export function lines(code: string, first: string, last: RegExp): string {
  const all = code.split('\n')
  const from = all.findIndex((line) => line.includes(first))
  const to = all.findIndex((line, index) => index >= from && last.test(line))
  assert.ok(from >= 0 && to >= 0, `the code has no lines from ${first} to ${last}`)
  return all.slice(from, to + 1).join('\n')
}

export function replaced(code: string, from: string | RegExp, to: string): string {
  const changed = code.replace(from, to)
  assert.notEqual(changed, code, `the code does not contain ${from}`)
  return changed
}

const AsyncFunction = (async () => {}).constructor
const compiled = new Map()
const load = (name: string) => (name === 'rollcall' ? rollcall : process.getBuiltinModule(name))

/**
 * Runs the code with the variables of `scope`, and resolves with the value of the expression `result`.
 * It runs synchronously up to its first `await`.
 */
export function evaluate(code: string, scope: object, result = 'undefined') {
  const key = [Object.keys(scope), result, code].join('\n')
  if (!compiled.has(key)) {
    const body = withoutTypes(code)
      .replaceAll(/^import (\{.*\}) from (".*");$/gm, (_, names, from) => {
        return `const ${names.replaceAll(' as ', ': ')} = importModule(${from});`
      })
      .replaceAll(/^export (\{\};)?/gm, '')
    compiled.set(key, AsyncFunction('importModule', ...Object.keys(scope), `${body}\nreturn ${result}`))
  }
  return compiled.get(key)(load, ...Object.values(scope))
}

/** A module in JavaScript. `resolve` gives the URL of each file that it imports. */
export function asModule(code: string, resolve: (file: string) => string): string {
  return withoutTypes(code).replaceAll(/(?<=from ")\.\/(.*)(?=";$)/gm, (_, file) => resolve(file))
}
