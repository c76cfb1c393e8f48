/** What can be checked in the manual without running its programs. */
import { existsSync } from 'node:fs'
import { stripTypeScriptTypes } from 'node:module'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { parseScenario } from '../../sim/scenario/parse.ts'
import { withoutWarnings } from '../../sim/service/main-process.ts'
import { read, repositoryFiles, ROOT } from '../repository.ts'
import { anchorsOf, linksOf, PAGES } from './pages.ts'
import { blocksIn, commandOf } from './programs.ts'
import { exampleProblems, tableProblems, uncommentedIn } from './tables.ts'

/** The pages describe only a part of these types. */
const LEFT_TO_THE_EDITOR = [
  'Bounds',
  'CutOptions',
  'DatagramCodec',
  'Host',
  'Incident',
  'LinkOptions',
  'PlayOptions',
  'Scenario',
  'Simulation',
  'Stranger',
  'Tape',
]

describe.each(PAGES)('%s', (path) => {
  it('has the names and defaults of the code in its tables and examples', () => {
    expect(tableProblems(read(path))).toEqual([])
    expect(exampleProblems(read(path))).toEqual([])
  })

  it('quotes only programs or regions of examples/', () => {
    const code = blocksIn(read(path)).filter(({ language }) => language === 'js' || language === 'ts')
    expect(code.filter((block) => commandOf(block) === undefined).map(({ text }) => text)).toEqual([])
  })

  it('marks only JavaScript as js', () => {
    const code = blocksIn(read(path)).flatMap(({ language, text }) => (language === 'js' ? text : []))
    expect(code.map((text) => withoutWarnings(() => stripTypeScriptTypes(text)))).toEqual(code)
  })

  it('advises a higher suspicionFactor only for all members', () => {
    const advice = read(path).match(/(?:[Rr]aise|A higher) \[?`suspicionFactor`.{0,30}/g) ?? []
    expect(advice.filter((text) => !text.includes('on all members'))).toEqual([])
  })

  it('links to files and headings that exist', () => {
    const broken = linksOf(path).filter(({ file, anchor }) => {
      return !existsSync(join(ROOT, file)) || (anchor !== undefined && !anchorsOf(file).includes(anchor))
    })
    expect(broken).toEqual([])
  })
})

describe('The manual', () => {
  // A shell sorts 0.10.0 before 0.9.0, and pnpm installs the last match of a wildcard.
  it('names the tarball by its exact version', () => {
    const names = PAGES.flatMap((path) => read(path).match(/rollcall-\S*\.tgz/g) ?? [])
    expect([...new Set(names)]).toEqual([`rollcall-${JSON.parse(read('package.json')).version}.tgz`])
  })

  // Outside a project, npx would fetch whichever package has the name, and run it with the cluster's key.
  it('runs no command of an operator by a bare npx, and neither does a message', () => {
    const texts = [...PAGES, ...repositoryFiles().filter((path) => /^(?:src|examples)\/.*\.m?[jt]s$/.test(path))]
    expect(texts.filter((path) => /npx rollcall (?!sim\b)\w/.test(read(path)))).toEqual([])
  })

  it('has every topic within two clicks of the front page', () => {
    const linkedFrom = (path: string) =>
      linksOf(path)
        .map(({ file }) => file)
        .filter((file) => PAGES.includes(file))
    const reached = linkedFrom('README.md').flatMap((path) => [path, ...linkedFrom(path)])
    expect(PAGES.filter((path) => !path.endsWith('README.md') && !reached.includes(path))).toEqual([])
  })

  it('does not present a second owner as a replica', () => {
    const paragraphs = PAGES.flatMap((page) =>
      read(page)
        .replaceAll(/^```[^]*?^```$/gm, '')
        .split('\n\n'),
    )
    const advice = paragraphs.filter((text) => text.includes('`count: 2`') && !text.startsWith('- '))
    expect(advice).not.toEqual([])
    for (const text of advice) expect(text).toContain('database')
  })

  it.each([
    ['a wrong default', '| `port` | 7390 |', '| `port` | 7391 |', 'options needs a row with: port | 7390'],
    ['a missing option', /^\| `unref`.*\n/m, '', 'options needs a row with: unref | false'],
    ['an unknown option', '| `unref`', '| `detach`', 'options has a row that differs from the code: detach'],
    ['a block that it cannot read', /\n/g, '\r\n', 'options is marked, but its block cannot be read'],
  ])('fails its table check with %s', (_, right, wrong, problem) => {
    expect(tableProblems(read('src/docs/options.md').replace(right, wrong))).toContain(problem)
  })

  it.each([
    ['a wrong default', 'members: 3,', 'members: 4,', 'simulation-options needs code with: members 3'],
    ['a missing method', 'sim.slowDisk(', 'sim.slow(', 'simulation-calls needs code with: slowDisk'],
    ['a missing event', '`datagram`', 'datagram', 'simulation-calls needs code with: datagram'],
    ['an unknown table', 'names: links', 'names: wires', 'there is no table wires'],
  ])('fails its check of examples with %s', (_, right, wrong, problem) => {
    expect(exampleProblems(read('sim/docs/faults.md').replace(right, wrong))).toContain(problem)
  })

  it.each(LEFT_TO_THE_EDITOR)('can leave the details of %s to its comments', (type) => {
    expect(uncommentedIn(type)).toEqual([])
  })

  it('shows valid scenario files', () => {
    const blocks = PAGES.flatMap((path) => blocksIn(read(path)))
    const files = blocks.filter(({ language, text }) => language.startsWith('json') && text.includes('"steps"'))
    expect(files).not.toEqual([])
    for (const { text } of files) expect(parseScenario(text).steps).not.toEqual([])
  })
})
