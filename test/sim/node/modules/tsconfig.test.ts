import { writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { expect, it } from 'vitest'
import { compilerOptionsFor } from '../../../../sim/node/modules/tsconfig.ts'
import { project } from '../projects.ts'

function workspace(files) {
  const texts = Object.entries(files).map(([path, config]) => [path, JSON.stringify(config)])
  const folder = project(Object.fromEntries(texts))
  return { folder, optionsOf: (path) => compilerOptionsFor(join(folder, path)) }
}

const named = (name, fields) => ({ compilerOptions: { name }, ...fields })

it('A file gets the options of the reference that includes it, as in the layout of Nx', () => {
  const { folder, optionsOf } = workspace({
    'tsconfig.base.json': { compilerOptions: { target: 'es2022', module: 'nodenext' } },
    'api/tsconfig.json': { extends: '../tsconfig.base.json', files: [], references: [{ path: './tsconfig.app.json' }] },
    'api/tsconfig.app.json': {
      extends: '../tsconfig.base.json',
      include: ['src/**/*.ts'],
      compilerOptions: { experimentalDecorators: true, target: 'es2021', paths: { '~/*': ['./src/*'] } },
    },
  })
  expect(optionsOf('api/src/main.ts')).toEqual({
    module: 'nodenext',
    target: 'es2021',
    experimentalDecorators: true,
    paths: { '~/*': ['./src/*'] },
    pathsBasePath: join(folder, 'api'),
  })
})

it.each([
  ['src/main.ts', 'nearest'],
  ['scripts/seed.ts', 'nearest'],
  ['library/a.ts', 'nearest'],
  ['lib/a.ts', 'lib'],
  ['lib/deep/er/a.ts', 'lib'],
  ['lib/deep/a.spec.ts', 'spec'],
  ['jest.config.ts', 'spec'],
  ['(v1)/a1.ts', 'spec'],
  ['(v1)/a12.ts', 'nearest'],
  ['tools/a.ts', 'tools'],
])('%s belongs to the project %s', (path, name) => {
  const references = ['../absent', './broken.json', './tsconfig.lib.json', './tsconfig.spec.json', './tools']
  const { optionsOf } = workspace({
    'api/tsconfig.json': named('nearest', { include: ['src'], references: references.map((one) => ({ path: one })) }),
    'api/broken.json': { extends: './absent.json' },
    'api/tsconfig.lib.json': named('lib', { include: ['src/**/*.ts', 'lib'], exclude: ['**/*.spec.ts'] }),
    'api/tsconfig.spec.json': named('spec', { files: ['jest.config.ts'], include: ['**/*.spec.ts', '(v1)/a?.ts'] }),
    'api/tools/tsconfig.json': named('tools'),
  })
  expect(optionsOf(`api/${path}`).name).toBe(name)
})

it('${configDir} is the folder of the configuration that extends a base', () => {
  const { folder, optionsOf } = workspace({
    'tsconfig.base.json': {
      include: ['${configDir}/src'],
      compilerOptions: { baseUrl: '${configDir}/lib', paths: { '@/*': ['${configDir}/src/*'] } },
    },
    'api/tsconfig.json': { files: [], references: [{ path: './tsconfig.app.json' }] },
    'api/tsconfig.app.json': { extends: '../tsconfig.base.json' },
  })
  const { baseUrl, paths } = optionsOf('api/src/main.ts')
  expect([baseUrl, resolve(paths['@/*'][0])]).toEqual([join(folder, 'api/lib'), join(folder, 'api/src/*')])
})

const BASE = { compilerOptions: { target: 'es2020' } }

it.each([
  ['a .jsonc file', './base.jsonc', { 'base.jsonc': BASE }],
  ['a file without an extension', './base', { base: BASE }],
  ['a file whose name has a dot', './tsconfig.base', { 'tsconfig.base.json': BASE }],
  ['a path with backslashes', '.\\configs\\base.json', { 'configs/base.json': BASE }],
  [
    'a list, in which the last wins',
    ['./a', './b'],
    { 'a.json': { compilerOptions: { target: 'es5' } }, 'b.json': BASE },
  ],
  [
    'a list whose files share a base',
    ['./a', './b'],
    { 'a.json': { extends: './c' }, 'b.json': { extends: './c' }, 'c.json': BASE },
  ],
  [
    'a package',
    '@org/config',
    { 'node_modules/@org/config/tsconfig.json': BASE, 'node_modules/@org/config/index.js': 1 },
  ],
  ['a file of a package', '@org\\config\\node', { 'node_modules/@org/config/node.json': BASE }],
  [
    'an export',
    'config/strict',
    { 'node_modules/config/package.json': { exports: { './strict': './a.json' } }, 'node_modules/config/a.json': BASE },
  ],
  [
    "a package's field tsconfig",
    'config',
    { 'node_modules/config/package.json': { tsconfig: 'a.json' }, 'node_modules/config/a.json': BASE },
  ],
])('extends may name %s', (_, base, files) => {
  expect(workspace({ 'tsconfig.json': { extends: base }, ...files }).optionsOf('main.ts')).toEqual(BASE.compilerOptions)
})

const INHERITED = { baseUrl: '.', paths: { a: ['b'] }, target: 'es2020', useDefineForClassFields: false, jsx: 'react' }

it.each(Object.keys(INHERITED))('null unsets an inherited %s', (name) => {
  const unset = { compilerOptions: { [name]: null } }
  for (const config of [{ extends: './base', ...unset }, { extends: ['./base', './unset'] }]) {
    const files = { 'tsconfig.json': config, 'base.json': { compilerOptions: INHERITED }, 'unset.json': unset }
    const options = workspace(files).optionsOf('main.ts')
    expect(Object.keys(INHERITED).filter((each) => !(each in options))).toEqual([name])
  }
})

it.each(['extends', 'compilerOptions', 'files', 'include', 'exclude', 'references'])('%s may be null', (name) => {
  expect(workspace({ 'tsconfig.json': { [name]: null } }).optionsOf('main.ts')).toEqual({})
})

it('Every path may have backslashes', () => {
  const { folder, optionsOf } = workspace({
    'tsconfig.json': { files: [], references: [{ path: '.\\configs\\app.json' }] },
    'configs/app.json': {
      include: ['..\\src\\**\\*'],
      compilerOptions: { baseUrl: '..\\src', paths: { '@/*': ['lib\\*'] } },
    },
  })
  expect(optionsOf('src/main.ts')).toMatchObject({ baseUrl: join(folder, 'src'), paths: { '@/*': ['lib/*'] } })
})

function optionsIn(content) {
  const folder = project()
  writeFileSync(join(folder, 'tsconfig.json'), content)
  return compilerOptionsFor(join(folder, 'main.ts'))
}

const SAVED =
  '\uFEFF// "a\r\n{ /* b\r\n */ "compilerOptions":\u00A0{ "name": "//a/*,]", "lib": ["b", /* c */], }, // d\r\n}'

it.each([
  ['UTF-8', Buffer.from(SAVED)],
  ['UTF-16LE', Buffer.from(SAVED, 'utf16le')],
  ['UTF-16BE', Buffer.from(SAVED, 'utf16le').swap16()],
])('A file in %s may have a byte order mark, comments, trailing commas and a no-break space', (_, bytes) => {
  expect(optionsIn(bytes)).toEqual({ name: '//a/*,]', lib: ['b'] })
})

it.each(['', '// nothing'])('The file %j sets no option', (text) => {
  expect(optionsIn(text)).toEqual({})
})

it.each([
  ['/*\n*/ {\n"a" 1 }', 'line 3'],
  ['null', 'its content must be an object'],
  ['{ "compilerOptions": [] }', 'compilerOptions must be an object'],
  ['{ "compilerOptions": { "baseUrl": true } }', 'baseUrl has true in place of a path'],
  ['{ "compilerOptions": { "paths": { "a": [1] } } }', 'paths has 1 in place of a path'],
  ['{ "extends": {} }', 'extends has {} in place of a path'],
  ['{ "extends": "./absent" }', "cannot find './absent'"],
  ['{ "extends": "./tsconfig" }', 'it extends itself'],
])('%j is refused: %s', (text, problem) => {
  expect(() => optionsIn(text)).toThrow(new RegExp(`^Invalid .*tsconfig.json: .*${RegExp.escape(problem)}`))
})
