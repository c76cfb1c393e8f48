/** Runs this build's `rollcall-sim` in a folder that has the inputs of the stored files. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect } from 'vitest'
import { run } from '../../package/packed.ts'
import { programOf, temporaryFolder } from '../releases.ts'
import { digest } from '../store.ts'
import { SECRET, writeInputs } from './inputs.ts'

const folder = temporaryFolder()
const written = new Set<string>()
const results = new Map<string, ReturnType<typeof execute>>()

beforeAll(() => {
  mkdirSync(join(folder, 'files'))
  writeInputs(folder)
  // Only the commands get the secret. In this process, opening a scenario must keep its markers.
  writeFileSync(join(folder, 'secret.env'), `SHOP_TOKEN=${SECRET.SHOP_TOKEN}`)
})

/** Saves a file under a name that depends only on its text. */
export function saved(text: string): string {
  const file = `files/${digest(text)}.json`
  if (!written.has(file)) writeFileSync(join(folder, file), text)
  written.add(file)
  return file
}

async function execute(line: string, status: number) {
  const words = [...line.split(' '), '--json']
  const program = ['--env-file=secret.env', programOf('current', 'rollcall-sim')]
  const { code, out, errors } = await run(folder, process.execPath, ...program, ...words)
  expect(code, `${line}\n${out}\n${errors}`).toBe(status)
  return { json: JSON.parse(out), file: saved(out), notices: errors }
}

/** The command must exit with that status. Releases share many files, so each line runs only once. */
export function simulate(line: string, status = 0) {
  if (!results.has(line)) results.set(line, execute(line, status))
  return results.get(line)!
}
