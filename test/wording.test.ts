/** An operator who searches the manual for a printed message or its code must find it. */
import { describe, expect, it } from 'vitest'
import { statRules } from '../src/api/prometheus.ts'
import { read, repositoryFiles } from './repository.ts'
import { NONSTANDARD } from './terms.ts'

const COMMENT_OR_STRING = /\/\*[^]*?\*\/|\/\/.*|'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|`(?:\\.|[^`\\])*`/g

/** Environment variables, which look like codes. */
const VARIABLES = ['ROLLCALL_SEEDS']

/** The string literals of the sources in a folder, without their quotes. */
function stringsIn(folder: string): readonly string[] {
  return repositoryFiles()
    .filter((path) => path.startsWith(`${folder}/`) && path.endsWith('.ts'))
    .flatMap((path) => read(path).match(COMMENT_OR_STRING) ?? [])
    .filter((token) => !token.startsWith('/'))
    .map((literal) => literal.slice(1, -1))
}

/** Single words, label values in backticks and interpolated expressions are names, which may use any term. */
function isNonstandard(text: string): boolean {
  return text.includes(' ') && NONSTANDARD.test(text.replaceAll(/`\w+`|\$\{[^}]*\}/g, ''))
}

describe('printed text', () => {
  it('uses the terms of the manual in metric descriptions', () => {
    const descriptions = statRules().map(({ help }) => help)
    expect(descriptions.filter(isNonstandard)).toEqual([])
  })

  it('uses the terms of the manual in messages', () => {
    // A key derivation label ends in NUL, and is part of the wire format.
    const messages = stringsIn('src').filter((text) => !text.endsWith('\\0'))
    expect(messages).toContain('must be a function')
    expect(messages.filter(isNonstandard)).toEqual([])
  })

  it('has exactly the codes that have a heading on the errors page', () => {
    const headings = [...read('src/docs/errors.md').matchAll(/^### `(\w+)`\n\n[^#<]/gm)].map(([, code]) => code)
    const strings = new Set([...stringsIn('src'), ...stringsIn('sim')])
    const codes = [...strings].filter((text) => /^(ROLLCALL|SIMULATION|PROPERTY)_[A-Z_]+$/.test(text))
    expect(codes).toEqual(expect.arrayContaining(['ROLLCALL_KEY', 'SIMULATION_CHECK', 'PROPERTY_FAILED']))
    expect(new Set(headings)).toEqual(new Set(codes.filter((code) => !VARIABLES.includes(code))))
  })
})
