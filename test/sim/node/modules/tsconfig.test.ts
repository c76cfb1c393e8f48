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
