import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { LAST_RELEASE } from '../compatibility/builds.ts'
import { repositoryFiles, ROOT } from '../repository.ts'
import { LIMIT_MS, pack, Project } from './packed.ts'

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8')

const LIBRARY = 'dist/src/library.js'
/** The bundler's own, which have no source. */
const HELPERS = ['dist/src/rolldown-runtime.js', 'dist/src/usingCtx.js']

/** The size that `npm pack` reports, and the bytes that the next release may add on purpose. */
const LAST_TARBALL = { release: '0.20', bytes: 4_135_442, acceptedBytes: 0 }

/** The modules or declarations that a built file imports. */
function neededBy(path: string): readonly string[] {
  const ending = path.endsWith('.js') ? '.js' : '.d.ts'
  const needed = [...read(path).matchAll(/(?:from |import\(|import )['"](\.[^'"]+)\.[jt]s['"]/g)].map((match) => match[1] as string)
  return needed.map((other) => posix.join(posix.dirname(path), other) + ending)
}

describe('The tarball', () => {
  const project = new Project()
  let paths: readonly string[] = []
  let size = Infinity

  beforeAll(async () => {
    ({ paths, size } = await pack(project.folder))
  }, LIMIT_MS)

  afterAll(() => project[Symbol.dispose]())

  it('is at most 10 % larger than that of the last release, apart from an accepted addition', () => {
    expect(LAST_TARBALL.release).toBe(LAST_RELEASE)
    expect(size - LAST_TARBALL.acceptedBytes).toBeLessThanOrEqual(1.1 * LAST_TARBALL.bytes)
  })

  it('holds the licence, the manual, the manifest, the built library and simulator, their pages, and the examples', () => {
    expect(['CHANGELOG.md', 'LICENSE', 'README.md', 'package.json'].filter((path) => !paths.includes(path))).toEqual([])
    expect(['dist/src/', 'dist/sim/', 'src/', 'sim/', 'examples/'].filter((folder) => !paths.some((path) => path.startsWith(folder)))).toEqual([])
  })

  it('holds every source file and page', () => {
    expect(repositoryFiles().filter((path) => /^(?:src|sim|examples)\//.test(path) && !paths.includes(path))).toEqual([])
  })

  it('holds nothing else: no tests, no settings of tools', () => {
    const belongs = /^(?:LICENSE|(?:README|CHANGELOG)\.md|package\.json|dist\/(?:src|sim)\/.*\.(?:c?js|js\.map|d\.c?ts)|(?:src|sim)\/.*\.(?:ts|md|svg)|examples\/.*)$/
    expect(paths.filter((path) => !belongs.test(path) || /\.test\.|tsbuildinfo|\.tgz$/.test(path))).toEqual([])
  })

  it('holds every page and picture that its pages lead to', () => {
    const lost = paths.filter((path) => path.endsWith('.md')).flatMap((path) => {
      const links = [...read(path).matchAll(/\]\(([^)\s#]+)[^)]*\)/g)].map((match) => match[1] as string)
      const files = links.filter((link) => /^(?!\w+:).*\.(?:md|svg)$/.test(link)).map((link) => posix.join(posix.dirname(path), link))
      return files.filter((file) => !paths.includes(file)).map((file) => `${path} leads to ${file}`)
    })
    expect(lost).toEqual([])
  })

  it('holds every file that the manifest points to', () => {
    type Target = string | { readonly [condition: string]: Target }
    const { exports, bin } = JSON.parse(read('package.json')) as Readonly<Record<'exports' | 'bin', Target>>
    const filesOf = (target: Target): string[] => (typeof target === 'string' ? [target] : Object.values(target).flatMap(filesOf))
    const targets = [exports, bin].flatMap(filesOf)
    expect(targets.length).toBeGreaterThanOrEqual(5)
    expect(targets.map((target) => target.replace('./', '')).filter((target) => !paths.includes(target))).toEqual([])
  })

  it('tells compilers that do not read "exports" (moduleResolution node10) the same types, as they would take the folder sim/', () => {
    interface Manifest {
      readonly types: string
      readonly exports: Readonly<Record<string, string | { readonly types: string }>>
      readonly typesVersions: { readonly '*': Readonly<Record<string, readonly string[]>> }
    }
    const { types, exports, typesVersions } = JSON.parse(read('package.json')) as Manifest
    const typed = Object.entries(exports).flatMap(([path, target]) => (typeof target === 'string' ? [] : [[path, [target.types]]]))
    const older = Object.entries(typesVersions['*']).map(([path, files]) => [`./${path}`, files])
    expect([['.', [types]], ...older]).toEqual(typed)
  })

  it('holds a library that needs nothing of the simulator, but for the command that starts it', () => {
    const library = paths.filter((path) => /^dist\/src\/.*\.js$/.test(path))
    expect(library.filter((path) => neededBy(path).some((other) => !other.startsWith('dist/src/')))).toEqual(['dist/src/cli/main.js'])
    expect(read('dist/src/cli/main.js')).not.toMatch(/^import .*\/sim\//m)
  })

  it('holds every module that another one needs, and exactly the declarations that its entries lead to', () => {
    const { exports } = JSON.parse(read('package.json')) as { readonly exports: Readonly<Record<string, { readonly types?: string }>> }
    const reached = new Set(Object.values(exports).flatMap(({ types }) => (types === undefined ? [] : [posix.normalize(types)])))
    for (const path of reached) if (paths.includes(path)) for (const other of neededBy(path)) reached.add(other)
    const modules = paths.filter((path) => /^dist\/.*\.js$/.test(path)).flatMap(neededBy)
    expect(reached).toContain('dist/src/api/cluster.d.ts')
    expect([...reached, ...modules].filter((path) => !paths.includes(path))).toEqual([])
    expect(paths.filter((path) => /^dist\/.*\.d\.ts$/.test(path) && !reached.has(path))).toEqual([])
  })

  it('holds every module that is started by its path', () => {
    const sources = paths.filter((path) => /^(?:src|sim)\/.*\.ts$/.test(path))
    const started = sources.flatMap((path) => [...read(path).matchAll(/simulatorModule\('([^']+)'\)/g)].map(([, name]) => `dist/sim/${name}.js`))
    expect(started).toEqual(expect.arrayContaining(['dist/sim/parallel/property-worker.js', 'dist/sim/backends/redis/server/main.js']))
    expect(started.filter((path) => !paths.includes(path))).toEqual([])
  })

  it('holds the licence of the package that is embedded in the thread', () => {
    expect(read(LIBRARY)).toContain(read('node_modules/msgpackr/LICENSE'))
  })

  it('holds a source map for every module with code of its own, and the source that it points to', () => {
    const modules = paths.filter((path) => /^dist\/.*\.js$/.test(path) && !HELPERS.includes(path) && /^(?!import |export \{|$)/m.test(read(path)))
    expect(modules.filter((path) => !read(path).includes(`sourceMappingURL=${posix.basename(path)}.map`))).toEqual([])
    const maps = modules.map((path) => `${path}.map`)
    const sources = maps.flatMap((path) => JSON.parse(read(path)).sources.map((source) => posix.join(posix.dirname(path), source)))
    expect(sources).toContain('src/api/cluster.ts')
    expect([...maps, ...sources].filter((path) => !paths.includes(path))).toEqual([])
  })
})
