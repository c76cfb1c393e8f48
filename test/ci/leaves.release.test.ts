/** `.ci/verdicts` leaves test files, pages and the programs of real hosts out of a step's key. That is sound while these hold. */
import { execFileSync } from 'node:child_process'
import { dirname, join } from 'node:path/posix'
import { expect, it } from 'vitest'
import { read, repositoryFiles, ROOT } from '../repository.ts'

const printed = (command: string) =>
  execFileSync('bash', ['-c', `source .ci/verdicts; ${command}`], { cwd: ROOT, encoding: 'utf8' }).trimEnd()

const HOST_PROGRAMS = printed('host_programs').split('\n')
const TREE_READERS = new RegExp(printed('echo "$tree_readers"'))
const CODE = repositoryFiles().filter((path) => /\.[cm]?[jt]s$/.test(path))

const isTest = (path: string) => path.endsWith('.test.ts')
const codeOf = (path: string) => read(path).replaceAll(/^\s*(?:\/\/|\/?\*).*/gm, '')

/** The files that a file imports, or names by a path as it would to start them. */
function usedBy(path: string): string[] {
  return [...codeOf(path).matchAll(/['"`/]([\w./-]+)\.[jt]s['"`]/g)].flatMap(([, name]) =>
    [join(dirname(path), `${name}.ts`), `${name.replace(/^\/?dist\//, '')}.ts`].filter((used) => CODE.includes(used)),
  )
}

/** The file, and all that it uses at any depth. */
function closureOf(paths: string[]): string[] {
  const found = new Set(paths)
  for (const path of found) for (const used of usedBy(path)) found.add(used)
  return [...found]
}

/** Steps that run these have the whole tree as their key. */
const readsTree = (path: string) => TREE_READERS.test(path) || (isTest(path) && read(path).includes('repositoryFiles'))

/** The configuration names test files only to sort them into suites. */
const others = closureOf(CODE.filter((path) => !readsTree(path) && path !== 'test/vitest.config.ts'))

it('No file imports or starts a test file or the program of a real host', () => {
  expect(HOST_PROGRAMS).toContain('test/programs/hosts/srv.ts')
  expect(CODE).toEqual(expect.arrayContaining(HOST_PROGRAMS))
  const isLeaf = (path: string) => isTest(path) || HOST_PROGRAMS.includes(path)
  const uses = others.flatMap((path) =>
    usedBy(path)
      .filter((used) => isLeaf(used) && used !== path)
      .map((used) => `${path} uses ${used}`),
  )
  expect(uses).toEqual([])
})

it('No helper of the tests reads a page, so a test names each page that it uses', () => {
  const helpers = others.filter((path) => path.startsWith('test/') && !isTest(path))
  expect(helpers.filter((path) => /\.md\b/.test(codeOf(path)))).toEqual([])
  // The first lists only the examples, and the second defines the function.
  const listers = helpers.filter((path) => codeOf(path).includes('repositoryFiles'))
  expect(listers.toSorted()).toEqual(['test/readme/programs.ts', 'test/repository.ts'])
})
