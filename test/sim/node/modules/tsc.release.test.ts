/** A simulated TypeScript program prints what it prints after its project's real `tsc`. */
import { execSync, spawnSync } from 'node:child_process'
import { mkdirSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ROOT } from '../../../repository.ts'
import { answersNode } from '../hosts.ts'
import { deployed, project, saveIn } from '../projects.ts'
import { PROJECTS, type TscProject } from './tsc-projects.ts'

answersNode()

const tools = project({ 'package.json': '{}' }, afterAll)
const empty = project({}, afterAll)
const PACKAGES = 'tsx@4.23.18 ts5@npm:typescript@5.9.3 ts6@npm:typescript@6.0.3 ts7.0@npm:typescript@7.0.2'

beforeAll(() => {
  execSync(`npm install --prefer-offline --ignore-scripts --no-audit --no-bin-links ${PACKAGES}`, { cwd: tools })
  // The simulator also looks for compilers in the working directory.
  process.chdir(empty)
})

afterAll(() => process.chdir(ROOT))

function install({ options, type = 'module', main, files }: TscProject, version, hasTsx = false): string {
  const usual = { module: 'nodenext', target: 'es2022', lib: ['es2022'], types: [], skipLibCheck: true }
  const compilerOptions = { ...usual, rootDir: 'src', outDir: 'out', ...options }
  if (version === 5) delete compilerOptions.ignoreDeprecations
  const folder = project({
    'package.json': JSON.stringify(type === 'none' ? {} : { type }),
    'tsconfig.json': JSON.stringify({ compilerOptions, include: ['src'] }),
    'src/console.d.ts': 'declare const console: { log(...values: unknown[]): void }',
    'src/main.ts': main,
    ...files,
  })
  mkdirSync(join(folder, 'node_modules'), { recursive: true })
  const typescript = version === 7 ? join(ROOT, 'node_modules/typescript') : join(tools, `node_modules/ts${version}`)
  symlinkSync(typescript, join(folder, 'node_modules/typescript'), 'junction')
  if (hasTsx) symlinkSync(join(tools, 'node_modules/tsx'), join(folder, 'node_modules/tsx'), 'junction')
  return folder
}

function afterTsc(cwd: string): string {
  const node = (file: string) => spawnSync(process.execPath, ['--no-warnings', file], { cwd, encoding: 'utf8' })
  expect(node('node_modules/typescript/bin/tsc')).toMatchObject({ stdout: '', status: 0 })
  const { stdout, stderr } = node('out/main.js')
  expect(stderr).toBe('')
  rmSync(join(cwd, 'out'), { recursive: true })
  return stdout.trim()
}

async function simulated(folder: string, entry = 'src/main.ts'): Promise<string> {
  await using sim = await deployed(folder, { entry, members: 1 })
  const { stdout, stderr } = sim.process('m0')
  return (stdout + stderr).trim()
}

describe.each([5, 6, 7])('With TypeScript %i', (version) => {
  const accepted = Object.entries(PROJECTS).filter(([, { versions }]) => versions?.includes(version) !== false)

  it.each(accepted)('and tsx, a project runs as after tsc: %s', async (_, given) => {
    const folder = install(given, version, true)
    const real = afterTsc(folder)
    expect([await simulated(folder), real]).toEqual([real, given.prints ?? real])
  })

  it('an ES module in a package without a type stays one, unless tsx runs it', async () => {
    const main = 'export {}\nconsole.log(typeof this)'
    const given = { options: { module: 'esnext' }, type: 'none', main } as const
    const folder = install(given, version)
    expect([afterTsc(folder), await simulated(folder)]).toEqual(['undefined', 'undefined'])
    expect(await simulated(install(given, version, true))).toBe('object')
  })

  const SHOW = 'import { Port } from "./port.js"\nconsole.log(Port.Http)'
  const files = { 'src/port.ts': 'export const enum Port { Http = 80 }' }

  it.each([
    ['the module commonjs in an ES package', { module: 'commonjs' }, 'module', `await 0\n${SHOW}`],
    ['the module esnext in a CommonJS package', { module: 'esnext' }, 'commonjs', SHOW],
    ['decorators under the target ESNext', { target: 'esnext' }, 'module', `@(() => {}) class A {}\n${SHOW}`],
    ['the module AMD', { module: 'amd' }, 'none', SHOW],
    ['no target', { target: null, module: null }, 'module', 'console.log(...new Set([80]))'],
    ['noEmit and ES5', { noEmit: true, target: 'es5', module: 'commonjs' }, 'none', 'console.log(...new Set([80]))'],
    ['outFile', { module: 'commonjs', outFile: 'all.js', noEmitOnError: true }, 'none', `${SHOW} as string`],
  ] as const)('a project that another tool must build still runs: %s', async (_, options, type, main) => {
    expect(await simulated(install({ options, type, main, files }, version))).toBe('80')
  })

  it.each([{ noEmit: true }, { emitDeclarationOnly: true, declaration: true }, { outDir: null }])(
    'a project with %j runs as under its tsx',
    async (checking) => {
      const options = { module: 'commonjs', importHelpers: true, ...checking }
      const main = `import http from 'node:http'
        import('only-esm').then(({ answer }) => console.log(typeof http.createServer, answer))`
      const { files } = PROJECTS['import() in CommonJS under nodenext']
      expect(await simulated(install({ options, type: 'none', main, files }, version, true))).toBe('function 42')
    },
  )

  it('an unchanged file follows a const enum that the test rewrites', async () => {
    const folder = install({ main: SHOW, files }, version)
    expect(await simulated(folder)).toBe('80')
    saveIn(folder, 'src/port.ts', 'export const enum Port { Http = 8080 }')
    expect(await simulated(folder)).toBe('8080')
    rmSync(join(folder, 'src/port.ts'))
    await expect(simulated(folder)).rejects.toThrow('port.js')
  })

  it('decorator metadata follows a declaration that the test rewrites', async () => {
    const folder = install(PROJECTS['decorator metadata for types of other files'], version)
    expect(await simulated(folder)).toBe('Number,String,Object,Stock,Boolean')
    saveIn(folder, 'src/ids.d.ts', 'type Id = string')
    expect(await simulated(folder)).toBe('Number,String,Object,Stock,String')
  })

  it('preserved JSX runs', async () => {
    const view = 'const React = { createElement: (tag: string) => tag }\nconsole.log(<p />)'
    const given = { options: { jsx: 'preserve' }, main: 'import "./view.js"', files: { 'src/view.tsx': view } }
    expect(await simulated(install(given, version))).toBe('p')
  })

  it('a file that the configuration does not include runs, and so does one that the test rewrites', async () => {
    const folder = install({ main: SHOW, files }, version)
    expect(await simulated(folder)).toBe('80')
    saveIn(folder, 'scripts/seed.ts', SHOW.replace('./', '../src/'))
    expect(await simulated(folder, 'scripts/seed.ts')).toBe('80')
    saveIn(folder, 'src/main.ts', 'console.log("rewritten" as string)')
    expect(await simulated(folder)).toBe('rewritten')
  })

  it('a file without a configuration becomes CommonJS, and keeps its import()', async () => {
    const { main, files: installed } = PROJECTS['import() in CommonJS under nodenext']
    const folder = install({ type: 'commonjs', main, files: installed }, version)
    rmSync(join(folder, 'tsconfig.json'))
    expect(await simulated(folder)).toBe('42')
  })

  it('a file that a host has written runs', async () => {
    const main = `import fs from 'node:fs'
      fs.writeFileSync(new URL('./port.ts', import.meta.url), 'export enum Port { Http = 8080 }')
      console.log((await import('./port.js' as string)).Port.Http)`
    expect(await simulated(install({ main, files }, version))).toBe('8080')
  })

  it.each([
    ['enum A {}\n\nthrow new Error(/main\\.ts:\\d+/.exec(new Error().stack)[0])', 'failed: main.ts:3'],
    ['enum A {}\nconst = 1', 'main.ts:2'],
  ])('the error of %j has its line', async (main, message) => {
    await expect(simulated(install({ main }, version))).rejects.toThrow(message)
  })
})

it('JavaScript beside a configuration that cannot be read runs', async () => {
  const files = { 'linked/tsconfig.json': '{ "extends": "absent" }', 'linked/index.js': 'console.log("linked")' }
  expect(await simulated(install({ main: 'import "../linked/index.js"', files }, 7))).toBe('linked')
})

it.each([true, false])('With TypeScript 7.0, which has no API, CommonJS is strict (with tsx: %s)', async (hasTsx) => {
  const folder = install(PROJECTS['a script without strict'], '7.0', hasTsx)
  expect([afterTsc(folder), await simulated(folder)]).toEqual(['undefined', 'undefined'])
})

it.each([
  ['a source, although a package has its name', { '*': ['./src/*'] }, 'src/store.ts'],
  ['a script that it names, although a package has its name', { store: ['./src/own.js'] }, 'src/own.js'],
  ['a source behind a declaration file', { store: ['./src/console.d.ts', './src/own'] }, 'src/own.ts'],
  ['a script, if no package has its name', { '*': ['./src/*'] }, 'src/own.js', 'own'],
])('An alias finds %s', async (_, paths, file, specifier = 'store') => {
  const files = { 'node_modules/store/index.js': 'console.log("package")', [file]: 'console.log("own")' }
  expect(
    await simulated(install({ options: { paths }, type: 'commonjs', main: `import '${specifier}'`, files }, 7)),
  ).toBe('own')
})
