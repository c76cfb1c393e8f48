/** Real packages that change how modules are found, compiled or started. */
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { LIMIT_MS, output, Project } from '../../../package/packed.ts'
import { answersNode } from '../hosts.ts'

answersNode()

const PACKAGES = ['ts-node@10.9.2', 'typescript@5.9.3', 'module-alias@2.3.5', 'json5@2.2.3']
const TS_NODE = 'node_modules/ts-node/dist/bin.js'
const project = new Project()
const path = (name: string): string => join(project.folder, name)

beforeAll(async () => {
  await output(project.folder, 'npm', 'install', '--prefer-offline', '--ignore-scripts', '--no-audit', ...PACKAGES)
  const compilerOptions = { strict: true, module: 'commonjs', lib: ['es5'], types: [], skipLibCheck: true }
  const files = {
    'tsconfig.json': JSON.stringify({ compilerOptions }),
    'migration.ts': 'export const up = (table: string): string => `create table ${table}`',
    'migrate.js': `process.chdir(__dirname); if (!require.extensions['.ts']) require('ts-node/register')
      console.log(require('./migration').up('users'), require.main === module, process.argv[2])`,
    'preload.js': `console.log('preloaded')`,
    'aliased.js': `require('module-alias').addPath(__dirname + '/src'); require('json5/lib/register')
      console.log(require('diff'), require('settings'))`,
    'src/diff.js': `module.exports = 'not the installed package'`,
    'src/settings.json5': '{ port: 80 }',
  }
  for (const [name, text] of Object.entries(files)) project.write(name, text)
}, LIMIT_MS)

afterAll(() => project[Symbol.dispose]())

it.each([
  ['a tool that registers ts-node in a strict project', 'migrate.js', [], 'create table users true undefined\n'],
  [
    'the same tool under the command ts-node',
    TS_NODE,
    ['--transpile-only', '--require', path('preload.js'), path('migrate.js'), 'latest'],
    'preloaded\ncreate table users true latest\n',
  ],
  ['module-alias and json5', 'aliased.js', [], 'not the installed package { port: 80 }\n'],
])('A host prints what Node prints: %s', async (_, entry, argv, printed) => {
  expect(await output(project.folder, process.execPath, entry, ...argv)).toBe(printed)
  await using sim = new Simulation({ seed: 1, members: 1, program: () => ({ entry: path(entry), argv }) })
  await sim.run(1000)
  expect(sim.process('m0')).toMatchObject({ stdout: printed, exitCode: 0 })
})
