/** The recipe of sim/docs/backends.md, unchanged, with the built rollcall and real Postgres. */
import { cpSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { LIMIT_MS, output, Project } from '../package/packed.ts'
import { read, ROOT } from '../repository.ts'

const PACKAGES = ['@electric-sql/pglite@0.6.3', '@electric-sql/pglite-socket@0.3.4', 'pg@8.23.1']
const NPM_FLAGS = ['--prefer-offline', '--ignore-scripts', '--no-audit', '--no-fund', '--legacy-peer-deps']

const project = new Project()
const node = (...args) => output(project.folder, process.execPath, ...args)

beforeAll(async () => {
  await output(project.folder, 'npm', 'install', ...NPM_FLAGS, ...PACKAGES)
  symlinkSync(ROOT, join(project.folder, 'node_modules/rollcall'), 'junction')
  cpSync(join(ROOT, 'examples/postgres'), project.folder, { recursive: true })
  await node('prepare.mjs')
}, LIMIT_MS)

afterAll(() => project[Symbol.dispose](), LIMIT_MS)

it('the page installs the tested versions', () => {
  expect(read('sim/docs/backends.md')).toContain(PACKAGES.join(' '))
})

it('a paused holder repeats an invoice number without fencing, in the same way each time', async () => {
  const failures = await project.program(
    'unfenced.mjs',
    `process.env.FENCING = 'off'
    const { default: property } = await import('./property.mjs')
    const { checkProperty } = await import('rollcall/sim')
    const replay = () => checkProperty({ ...property, replay: 'paused-holder.json', reportDirectory: '.' })
      .catch(({ message, counterexample }) => ({ headline: message.split('\\n')[0], hash: counterexample.traceHash }))
    console.log(JSON.stringify([await replay(), await replay()]))`,
  )
  expect(failures[0]).toEqual({
    headline: expect.stringMatching(/invoice \d+ was written by m\d and m\d/),
    hash: expect.any(String),
  })
  expect(failures[1]).toEqual(failures[0])
})

it('the same scenario passes with fencing', async () => {
  expect(await node('check.mjs', 'paused-holder.json')).toContain('finally "no invoice number is used twice": 1 run')
})
