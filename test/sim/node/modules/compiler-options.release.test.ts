/** Each option of `tsconfig.json` that changes what runs: a program prints what it prints after `tsc`, or is refused by the option's name. */
import { execFileSync, execSync } from 'node:child_process'
import { mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ROOT } from '../../../repository.ts'
import { answersNode } from '../hosts.ts'
import { deployed, project } from '../projects.ts'

answersNode()

const tools = project({ 'package.json': '{}' }, afterAll)
const empty = project({}, afterAll)
const FOLDERS = {
  tsx: join(tools, 'node_modules/tsx'),
  typescript5: join(tools, 'node_modules/typescript'),
  typescript7: join(ROOT, 'node_modules/typescript'),
}
/** What a project has installed. */
const SETUPS = ['nothing', 'tsx', 'typescript5', 'typescript7', 'tsx typescript5', 'tsx typescript7']

beforeAll(() => {
  execSync('npm install --prefer-offline --ignore-scripts --no-audit tsx@4.23.18 typescript@5.9.3', { cwd: tools })
  // The simulator also looks for compilers in the working directory.
  process.chdir(empty)
})

afterAll(() => process.chdir(ROOT))

interface Row {
  readonly options: object
  readonly main: string
  readonly files?: Record<string, string>
  readonly type?: string
  readonly prints: string
  /** By setup: what the refusal names. */
  readonly refused?: Record<string, string>
  /** Only TypeScript 5 has the option. */
  readonly isOld?: boolean
}

const DECORATORS = { experimentalDecorators: true }
const METADATA = { ...DECORATORS, emitDecoratorMetadata: true }
const REFLECT = {
  'reflect.ts':
    'Reflect.metadata = (key: string, types: Function[]) => () => console.log(key, types[0]?.name ?? types.name)\nexport {}',
}
const SHOP = 'const service = () => {}\nclass Stock {}\n@service class Shop { constructor(stock: Stock) {} }'
const KEYS = 'class A { a?: number; b = 1 }\nconsole.log(Object.keys(new A()).join())'
const SETTER = 'class A { set a(value: number) { console.log("set") } }\nclass B extends A { a = 1 }\nnew B()'
const STORE = {
  'store.ts': 'console.log("loaded")\nexport class Store {}\nexport interface Row {}\nexport const size = 1',
}
const TYPE_IMPORT = 'import { Store } from "./store.js"\nlet store: Store\nconsole.log("main")'
const CALLABLE = { 'node_modules/callable/index.js': 'module.exports = () => "called"' }
const JSX = 'const h = (tag: string) => `h ${tag}`, Lib = { createElement: h }\nconsole.log(<p />)'
const RUNTIME = {
  'node_modules/view/package.json': '{ "exports": { "./jsx-runtime": "./a.js", "./jsx-dev-runtime": "./a.js" } }',
  'node_modules/view/a.js': 'exports.jsx = (tag) => `jsx ${tag}`; exports.jsxDEV = (tag) => `dev ${tag}`',
}
const view = (options: object, prints: string): Row => ({
  options,
  main: 'import "./view.js"',
  files: { 'view.tsx': JSX, ...RUNTIME },
  prints,
  refused: { nothing: 'jsx' },
})

const ROWS: Record<string, Row> = {
  experimentalDecorators: {
    options: DECORATORS,
    main: 'class A { @((_: object, key: unknown) => console.log(typeof key)) a() {} }',
    prints: 'string',
    refused: { nothing: 'experimentalDecorators' },
  },
  'standard decorators': {
    options: {},
    main: 'class A { @((_: object, key: unknown) => console.log(typeof key)) a() {} }',
    prints: 'object',
    refused: { nothing: 'decorators' },
  },
  ...Object.fromEntries(
    ['module', 'commonjs'].map((type) => [
      `emitDecoratorMetadata with the type ${type}`,
      {
        options: METADATA,
        type,
        main: `import './reflect.js'\n${SHOP}`,
        files: REFLECT,
        prints: 'design:paramtypes Stock',
        refused: { nothing: 'install TypeScript', tsx: 'emitDecoratorMetadata' },
      },
    ]),
  ),
  'emitDecoratorMetadata for a field': {
    options: METADATA,
    main: `import './reflect.js'\nclass A { @(() => {}) a?: string }`,
    files: REFLECT,
    prints: 'design:type String',
    refused: { nothing: 'emitDecoratorMetadata', tsx: 'emitDecoratorMetadata' },
  },
  'emitDecoratorMetadata without decorators': {
    options: METADATA,
    main: `import './reflect.js'\n/** @see a */\nclass A { constructor(a: string) {} }\nconsole.log('@a')`,
    files: REFLECT,
    prints: '@a',
  },
  'emitDecoratorMetadata for a class without types': {
    options: METADATA,
    main: `import './reflect.js'\n@(() => console.log('decorated')) class A {}`,
    files: REFLECT,
    prints: 'decorated',
    refused: { nothing: 'emitDecoratorMetadata' },
  },
  'emitDecoratorMetadata that nothing stores': {
    options: METADATA,
    main: `${SHOP}\nconsole.log(Shop.name)`,
    prints: 'Shop',
    refused: { nothing: 'emitDecoratorMetadata' },
  },
  'target ES2022': { options: {}, main: KEYS, prints: 'a,b' },
  'target ES2020': { options: { target: 'ES2020' }, main: KEYS, prints: 'b', refused: { nothing: 'target' } },
  'target ES2020, with fields that have values': {
    options: { target: 'ES2020' },
    main: KEYS.replace('a?: number;', ''),
    prints: 'b',
  },
  'useDefineForClassFields on': {
    options: { target: 'ES2020', useDefineForClassFields: true },
    main: KEYS,
    prints: 'a,b',
  },
  'useDefineForClassFields off': {
    options: { useDefineForClassFields: false },
    main: SETTER,
    prints: 'set',
    refused: { nothing: 'useDefineForClassFields' },
  },
  'useDefineForClassFields null': { options: { useDefineForClassFields: null }, main: KEYS, prints: 'a,b' },
  'verbatimModuleSyntax off': { options: {}, main: TYPE_IMPORT, files: STORE, prints: 'main' },
  'verbatimModuleSyntax off, with an interface beside a value': {
    options: {},
    main: 'import { Row, size } from "./store.js"\nconsole.log(size as Row)',
    files: STORE,
    prints: 'loaded\n1',
  },
  'verbatimModuleSyntax on': {
    options: { verbatimModuleSyntax: true },
    main: TYPE_IMPORT,
    files: STORE,
    prints: 'loaded\nmain',
  },
  'verbatimModuleSyntax on, without a type': {
    options: { verbatimModuleSyntax: true, module: 'esnext', moduleResolution: 'bundler' },
    type: '',
    main: TYPE_IMPORT,
    files: STORE,
    prints: 'loaded\nmain',
  },
  'module commonjs': {
    options: { module: 'commonjs' },
    type: 'commonjs',
    main: 'import { size } from "./store"\nconsole.log(size, typeof __dirname)',
    files: STORE,
    prints: 'loaded\n1 string',
    refused: { nothing: 'the option module' },
  },
  strict: {
    options: { strict: true },
    type: 'commonjs',
    main: 'console.log(typeof (function (this: unknown) { return this })())',
    prints: 'undefined',
  },
  'esModuleInterop on': {
    options: { module: 'commonjs', esModuleInterop: true },
    type: 'commonjs',
    main: 'import callable from "callable"\nconsole.log(callable())',
    files: CALLABLE,
    prints: 'called',
    refused: { nothing: 'the option module' },
  },
  'esModuleInterop off': {
    options: { module: 'commonjs', esModuleInterop: false },
    type: 'commonjs',
    isOld: true,
    main: 'import * as callable from "callable"\nconsole.log(callable())',
    files: CALLABLE,
    prints: 'called',
    refused: { nothing: 'the option module', tsx: 'esModuleInterop' },
  },
  'esModuleInterop off by default, as in the template of NestJS 10': {
    options: { module: 'commonjs', ...METADATA },
    type: 'commonjs',
    isOld: true,
    main: `import './reflect'\nimport * as callable from 'callable'\n${SHOP}\nconsole.log(callable())`,
    files: { ...CALLABLE, ...REFLECT },
    prints: 'design:paramtypes Stock\ncalled',
    refused: { nothing: 'the option module', tsx: 'emitDecoratorMetadata' },
  },
  importHelpers: {
    options: { importHelpers: true, ...DECORATORS },
    main: `@(() => console.log('decorated')) export class A {}`,
    files: { 'node_modules/tslib/index.js': 'exports.__decorate = ([decorate], target) => decorate(target) ?? target' },
    prints: 'decorated',
    refused: { nothing: 'experimentalDecorators' },
  },
  'an enum and a parameter property': {
    options: {},
    main: 'const enum A { B = 2 }\nconsole.log(new (class { constructor(readonly a: A) {} })(A.B).a)',
    prints: '2',
    refused: { nothing: 'enum' },
  },
  jsxFactory: view({ jsx: 'react', jsxFactory: 'h' }, 'h p'),
  reactNamespace: view({ jsx: 'react', reactNamespace: 'Lib' }, 'h p'),
  'jsx React-JSX': view({ jsx: 'React-JSX', jsxImportSource: 'view' }, 'jsx p'),
  'jsx react-jsxdev': view({ jsx: 'react-jsxdev', jsxImportSource: 'view' }, 'dev p'),
  rewriteRelativeImportExtensions: {
    options: { rewriteRelativeImportExtensions: true },
    main: 'import "./store.ts"',
    files: STORE,
    prints: 'loaded',
  },
  moduleSuffixes: {
    options: { moduleSuffixes: ['.ios', ''] },
    main: 'import "./store.js"',
    files: { ...STORE, 'store.ios.ts': 'console.log("ios")' },
    prints: 'loaded',
  },
  customConditions: {
    options: { customConditions: ['source'] },
    main: 'import "shared"',
    files: {
      'node_modules/shared/package.json': '{ "exports": { "source": "./a.ts", "default": "./b.js" } }',
      'node_modules/shared/a.ts': 'console.log("source")',
      'node_modules/shared/b.js': 'console.log("built")',
    },
    prints: 'built',
  },
}

function projectOf({ options, main, files, type = 'module' }: Omit<Row, 'prints'>, setup: string): string {
  const compilerOptions = { module: 'nodenext', target: 'es2022', rootDir: '.', outDir: 'out', types: [], ...options }
  const folder = project({
    'package.json': JSON.stringify({ type: type || undefined }),
    'tsconfig.json': JSON.stringify({ compilerOptions }),
    'main.ts': main,
    ...files,
  })
  mkdirSync(join(folder, 'node_modules'), { recursive: true })
  for (const tool of setup.split(' ').filter((name) => name in FOLDERS))
    symlinkSync(FOLDERS[tool], join(folder, 'node_modules', tool.replace(/\d$/, '')), 'junction')
  return folder
}

async function simulate(folder: string): Promise<string> {
  await using sim = await deployed(folder, { entry: 'main.ts', members: 1 })
  return sim.process('m0').stdout.trim()
}

describe.each(Object.entries(ROWS))('%s', (_, row) => {
  it('after tsc', () => {
    const cwd = projectOf(row, 'nothing')
    const node = (...args: string[]): string =>
      execFileSync(process.execPath, ['--no-warnings', ...args], { cwd, encoding: 'utf8' })
    node(join(row.isOld ? FOLDERS.typescript5 : FOLDERS.typescript7, 'bin/tsc'), '--noCheck')
    expect(node('out/main.js').trim()).toBe(row.prints)
  })

  it.each(SETUPS.filter((setup) => !row.isOld || !setup.endsWith('7')))('with %s installed', async (setup) => {
    const refusal = row.refused?.[setup]
    const printed = simulate(projectOf(row, setup))
    if (refusal === undefined) expect(await printed).toBe(row.prints)
    else await expect(printed).rejects.toThrow(new RegExp(`${refusal}.*, or compile it to JavaScript`))
  })
})

describe.each(['module', 'commonjs'])('With the type %s', (type) => {
  it.each([{ paths: { 'lib/*': ['./src/lib/*'] } }, { baseUrl: 'src' }])(
    '%j finds a file, as under tsx',
    async (options) => {
      const files = { 'src/lib/store.ts': STORE['store.ts'] }
      expect(await simulate(projectOf({ options, type, main: 'import "lib/store"', files }, 'tsx'))).toBe('loaded')
    },
  )

  it.each([
    ['rootDirs', ['.', 'generated'], './store.js'],
    ['moduleSuffixes', ['.ios'], './store.js'],
    ['customConditions', ['source'], 'unbuilt'],
    ['customConditions', ['source'], 'unexported'],
  ])('an import that only %s %j would find names that option: %s', async (name, value, specifier) => {
    const files = {
      'generated/store.ts': '',
      'store.ios.ts': '',
      'node_modules/unbuilt/package.json': '{ "exports": { "source": "./a.ts", "default": "./dist/a.js" } }',
      'node_modules/unexported/package.json': '{ "exports": { "source": "./a.ts" } }',
    }
    const folder = projectOf({ options: { [name]: value }, type, main: `import '${specifier}'`, files }, 'tsx')
    await expect(simulate(folder)).rejects.toThrow(`the simulator ignores ${name} in tsconfig.json`)
  })
})

it('Without TypeScript, an interface that is exported as a value is told the remedy', async () => {
  const main = `import { Row } from './store.js'\nexport { Row }`
  const folder = projectOf({ options: METADATA, main, files: STORE }, 'tsx')
  await expect(simulate(folder)).rejects.toThrow("If that is a type, write 'type Row'")
})
