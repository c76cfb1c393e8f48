/** Small projects whose behaviour depends on how they are compiled. Each has the entry `src/main.ts`. */

export interface TscProject {
  readonly options?: object
  /** That of package.json. Default: `module`. */
  readonly type?: 'module' | 'commonjs' | 'none'
  readonly main: string
  readonly files?: Readonly<Record<string, string>>
  /** The major versions of TypeScript that accept it. Default: all. */
  readonly versions?: readonly number[]
  /** What it must print in any version, if they agree. It proves that the project shows the difference. */
  readonly prints?: string
}

const METADATA = { experimentalDecorators: true, emitDecoratorMetadata: true }
const REFLECT = `Object.assign(Reflect, {
  metadata: (key: string, types: Function[]) => () => {
    if (key === 'design:paramtypes') console.log(types.map((type) => type?.name).join())
  },
})
export const route = (..._: unknown[]) => {}`
const THIS = 'console.log(typeof (function (this: unknown) { return this })())'
const ONLY_ESM = {
  'node_modules/only-esm/package.json': '{ "type": "module", "exports": { "import": "./index.js" } }',
  'node_modules/only-esm/index.js': 'export const answer = 42',
  'node_modules/only-esm/index.d.ts': 'export const answer: number',
}
const IMPORT_ESM = `export {}\nimport('only-esm' as string).then(({ answer }) => console.log(answer), ({ code }) => console.log(code))`
const STORE = {
  'node_modules/store/package.json': '{ "type": "module", "main": "./lib/node.js", "browser": "./index.js" }',
  'node_modules/store/lib/node.d.ts': 'export const build: string',
  'node_modules/store/lib/node.js': 'export const build = "node"',
  'node_modules/store/index.js': 'export const build = "browser"',
}
const USE_STORE = 'import { build } from "store"\nconsole.log(build)'
const OLD = { ignoreDeprecations: '6.0' }

export const PROJECTS: Readonly<Record<string, TscProject>> = {
  'every import mapped to node_modules': {
    options: { paths: { '*': ['./node_modules/*', './src/types/*'] } },
    main: USE_STORE,
    files: STORE,
    prints: 'node',
  },
  'a path to a declaration file': {
    options: { paths: { store: ['./types/store.d.ts'] } },
    main: USE_STORE,
    files: { ...STORE, 'types/store.d.ts': 'export const build: "node"' },
    prints: 'node',
  },
  'baseUrl, with a JSON file that has the name of a package': {
    options: { baseUrl: '.', ...OLD },
    versions: [5, 6],
    main: USE_STORE,
    files: { ...STORE, 'store.json': '{}' },
    prints: 'node',
  },
  'every import mapped to the root, with a script that has the name of a package': {
    options: { paths: { '*': ['./*'] }, noImplicitAny: false },
    type: 'commonjs',
    main: USE_STORE,
    files: { ...STORE, 'store.js': 'exports.build = "settings"' },
    prints: 'node',
  },
  'every import mapped to the sources, in an ES package with a source that has the name of a package': {
    options: { paths: { '*': ['./src/*'] } },
    main: USE_STORE,
    files: { ...STORE, 'src/store.ts': 'export const build = "own"' },
    prints: 'node',
  },
  'decorator metadata for types of other files': {
    options: METADATA,
    main: `import { route } from './reflect.js'
      import { Amount, Colour, Row, Stock } from './types.js'
      class Shop { @route buy(a: Amount, b: Colour, c: Row, d: Stock, e: Id) {} }`,
    files: {
      'src/reflect.ts': REFLECT,
      'src/types.ts':
        'export type Amount = number\nexport enum Colour { Red = "red" }\nexport interface Row {}\nexport class Stock {}',
      'src/ids.d.ts': 'type Id = boolean',
    },
    prints: 'Number,String,Object,Stock,Boolean',
  },
  'decorator metadata without strictNullChecks': {
    options: { ...METADATA, strict: true, strictNullChecks: false },
    main: `import { route } from './reflect.js'\nclass Shop { @route buy(a: number | null) {} }`,
    files: { 'src/reflect.ts': REFLECT },
    prints: 'Number',
  },
  'import() in CommonJS under nodenext': { type: 'commonjs', main: IMPORT_ESM, files: ONLY_ESM, prints: '42' },
  'import() under the module commonjs': {
    options: { module: 'commonjs' },
    type: 'none',
    main: IMPORT_ESM,
    files: ONLY_ESM,
    prints: 'ERR_PACKAGE_PATH_NOT_EXPORTED',
  },
  'the default export of its own CommonJS, by import() and from an ES module': {
    type: 'none',
    main: `import('./view.mjs').then(() => import('./port.js')).then((port) => console.log(JSON.stringify(port.default)))`,
    files: {
      'src/port.ts': 'export default 80',
      'src/view.mts': 'import port from "./port.js"\nconsole.log(typeof port)',
    },
    prints: 'object\n{"default":80}',
  },
  'a CommonJS module without strict': { type: 'commonjs', main: `export {}\n${THIS}`, prints: 'undefined' },
  'a script without strict': { options: { module: 'commonjs' }, type: 'commonjs', main: THIS },
  'types that are imported and exported as if they were values': {
    main: 'import { size } from "./index.js"\nconsole.log(size)',
    files: {
      'src/index.ts': 'export { Row } from "./row.js"\nexport const size = 1',
      'src/row.ts': 'console.log("loaded")\nexport interface Row {}',
    },
    prints: '1',
  },
  'a const enum of another file, and one that is only declared': {
    main: 'import { Level } from "./level.js"\nconsole.log(Level.High, Port.Http)',
    files: {
      'src/level.ts': 'console.log("loaded")\nexport const enum Level { High = 3 }',
      'src/ports.d.ts': 'declare const enum Port { Http = 80 }',
    },
    prints: '3 80',
  },
  'an old target': {
    options: { target: 'es2016' },
    main: 'class A { a?: number }\nconsole.log(Object.keys(new A()).length, (async () => {}).constructor.name)',
    prints: '0 Function',
  },
  'helpers from tslib': {
    options: { importHelpers: true, experimentalDecorators: true },
    type: 'commonjs',
    main: '@((_: unknown) => {}) export class A {}',
    files: {
      'node_modules/tslib/index.js': 'exports.__decorate = () => console.log("tslib")',
      'node_modules/tslib/index.d.ts': 'export function __decorate(a: any, b: any, c?: any, d?: any): any',
    },
    prints: 'tslib',
  },
  'JavaScript sources under allowJs': {
    options: { allowJs: true },
    type: 'commonjs',
    main: 'import { port } from "./settings.js"\nconsole.log(port)',
    files: {
      'src/settings.js': 'import { base } from "./base"\nexport const port = base + 1',
      'src/base.ts': 'export const base = 80',
    },
    prints: '81',
  },
  'a library with declarations and separate source maps': {
    options: { composite: true, declarationMap: true, sourceMap: true, emitBOM: true, removeComments: true },
    main: '#!/usr/bin/env node\nexport function f(/* a */) {}\nconsole.log(String(f).includes("/*"))',
    prints: 'false',
  },
}
