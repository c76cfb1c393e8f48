import { existsSync, readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { LAST_RELEASE } from '../compatibility/builds.ts'
import { repositoryFiles, ROOT } from '../repository.ts'
import { LIMIT_MS, pack, Project } from './packed.ts'

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8')

/** The chunks into which the build merges modules, and the module that holds the protocol thread's code. */
const CHUNKS = ['dist/src/library.js', 'dist/sim/simulator.js', 'dist/sim/node/apis.js']
const THREAD = 'dist/src/net/thread/entry.js'

/** The size that `npm pack` reports, and the bytes that the next release may add on purpose. */
const LAST_TARBALL = { release: '0.19', bytes: 3_977_351, acceptedBytes: 0 }

const onlyForwards = (path: string): boolean => /^(?:(?:import|export) .*(?:\/(?:library|simulator|apis)\.js"|= internals);\n)+$/.test(read(path))

/** The modules or declarations that a built file imports. */
function neededBy(path: string): readonly string[] {
  const ending = path.endsWith('.js') ? '.js' : '.d.ts'
  const needed = path === THREAD ? [] : [...read(path).matchAll(/(?:from |import\(|import )['"](\.[^'"]+)\.[jt]s['"]/g)].map((match) => match[1] as string)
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

  it('holds nothing in its build that has no source: no leftover of an earlier one', () => {
    const built = paths.filter((path) => path.startsWith('dist/') && !CHUNKS.some((chunk) => path.startsWith(chunk)))
    expect(built.filter((path) => !existsSync(join(ROOT, path.replace('dist/', '').replace(/(?:\.d\.ts|\.js|\.js\.map|\.(?:copy|entry)\.(?:cjs|d\.cts))$/, '.ts'))))).toEqual([])
  })

  it('holds every module that another one needs, and exactly the declarations that its entries lead to', () => {
    const { exports } = JSON.parse(read('package.json')) as { readonly exports: Readonly<Record<string, { readonly types?: string }>> }
    const reached = new Set(Object.values(exports).flatMap(({ types }) => (types === undefined ? [] : [posix.normalize(types)])))
    for (const path of reached) if (paths.includes(path)) for (const other of neededBy(path)) reached.add(other)
    const modules = paths.filter((path) => /^dist\/.*\.js$/.test(path)).flatMap(neededBy)
    expect(reached).toContain('dist/src/cluster/cluster.d.ts')
    expect([...reached, ...modules].filter((path) => !paths.includes(path))).toEqual([])
    expect(paths.filter((path) => /^dist\/.*\.d\.ts$/.test(path) && !reached.has(path))).toEqual([])
  })

  it('holds every module that is started by its path', () => {
    const sources = paths.filter((path) => /^(?:src|sim)\/.*\.ts$/.test(path))
    const started = sources.flatMap((path) => {
      const code = read(path).replace(/^ *(?:\/\*)?\*.*/gm, '')
      const names = [...code.matchAll(/(?:new URL\('([^']+)\.js|moduleUrl\('([^']+))', import\.meta\.url\)/g)]
      return names.map(([, worker, program]) => posix.join('dist', posix.dirname(path), `${worker ?? program}.js`))
    })
    expect(started).toEqual(expect.arrayContaining(['dist/sim/parallel/property-worker.js', 'dist/sim/backends/redis/server/main.js']))
    expect(started.filter((path) => !paths.includes(path))).toEqual([])
  })

  it('holds a module without code of its own only if it is an entry or another one imports it', () => {
    const modules = paths.filter((path) => /^dist\/.*\.js$/.test(path))
    const imported = new Set(modules.flatMap(neededBy))
    const unused = modules.filter((path) => !imported.has(path) && !read('package.json').includes(`"./${path}"`))
    expect(unused.filter((path) => onlyForwards(path) || read(path).startsWith('export {};'))).toEqual([])
    expect(paths.filter((path) => path.endsWith('.js.map') && !paths.includes(path.slice(0, -'.map'.length)))).toEqual([])
  })

  it('holds the licence of the package that is embedded in the thread', () => {
    expect(read(THREAD)).toContain(read('node_modules/msgpackr/LICENSE'))
  })

  it('holds a source map for every module with code of its own, and the source that it points to', () => {
    const modules = paths.filter((path) => /^dist\/.*\.js$/.test(path) && path !== THREAD && !onlyForwards(path))
    expect(modules.filter((path) => !read(path).includes(`sourceMappingURL=${posix.basename(path)}.map`))).toEqual([])
    const maps = modules.map((path) => `${path}.map`)
    const sources = maps.flatMap((path) => JSON.parse(read(path)).sources.map((source) => posix.join(posix.dirname(path), source)))
    expect(sources).toContain('src/cluster/cluster.ts')
    expect([...maps, ...sources].filter((path) => !paths.includes(path))).toEqual([])
  })
})
