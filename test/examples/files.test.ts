/** The package ships the sources of the examples, so a copy has no compiled file. */
import { dirname, extname, join } from 'node:path/posix'
import { expect, it } from 'vitest'
import { read, repositoryFiles } from '../repository.ts'

const SHIPPED = repositoryFiles().filter((path) => path.startsWith('examples/'))
const FILE_NAME = /(?<=['`])(?:\.\.?\/)*[\w${][\w${}/.-]*\.(?:[cm]?[jt]s|json|proto|sql)(?=['`])/g

it('Each file that an example names is shipped with it', () => {
  const named = SHIPPED.filter((path) => /\.m?[jt]s$/.test(path)).flatMap((path) =>
    read(path)
      .replaceAll(/\$\{(?:extension|extname\(import\.meta\.filename\))\}/g, extname(path))
      .split('\n')
      .filter((line) => /import\.meta|['`]\.\.?\//.test(line))
      // TypeScript resolves an import of `./a.js` to `a.ts`.
      .map((line) => (path.endsWith('.ts') ? line.replace(/^(import .*)\.js'$/, "$1.ts'") : line))
      .flatMap((line) => line.match(FILE_NAME) ?? [])
      .map((name) => join(dirname(path), name)),
  )
  expect(named).toContain('examples/store/database.ts')
  expect(named.filter((path) => !SHIPPED.includes(path))).toEqual([])
})
