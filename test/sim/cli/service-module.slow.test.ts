import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { program } from './support.ts'

const folder = mkdtempSync(join(tmpdir(), 'rollcall-service-module-'))
afterAll(() => rmSync(folder, { recursive: true }))

function file(name, text) {
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}

const broken = `{ invariants: { 'an inherited invariant': () => false } }`

it.each([
  ['its own service', `Object.assign(Object.create(${broken}), { service: () => ({}) })`, ''],
  ['--program', `Object.create(${broken})`, ` --program ${file('idle.mjs', 'setInterval(() => {}, 1000)')}`],
])('A --service module keeps its inherited options, with %s', async (name, exported, flags) => {
  const module = file(`${name.length}.mjs`, `export default ${exported}`)
  const { code, output } = await program(`run --members 2 --service ${module}${flags}`)
  expect({ code, output }).toEqual({ code: 1, output: expect.stringContaining('an inherited invariant') })
})

it('A class may have helper methods with the names of options that take no function', async () => {
  const source = 'export default new (class { service() { return this.seed() } seed() { return {} } members() {} })()'
  const { code, output } = await program(`run --members 2 --service ${file('helpers.mjs', source)}`)
  expect(code, output).toBe(0)
})
