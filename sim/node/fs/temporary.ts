/** The relatives of `mkdtemp`, built on the simulated functions. */
import fs from 'node:fs'
import { resolve } from 'node:path'
import { answer, type SimulatedNode } from '../answers.ts'
import { boundTo, visitDisk } from '../confinement/direct.ts'
import { temporaryPath } from './files.ts'
import { type Done, invalidType, isPath, named, optionsOf } from './values.ts'

type Given = [prefix: string, options?: fs.EncodingOption]

const EVERYTHING = { recursive: true, force: true }
const NEW_FILE = ['wx+', 0o600] as const

export function patchTemporaryFiles(): void {
  answer<unknown, Given>(fs, 'mkdtempDisposableSync', (node, given) => {
    const path = fs.mkdtempSync(...given)
    const remove = boundTo(node, fs.rmSync.bind(fs, resolve(String(path)), EVERYTHING), visitDisk)
    return { path, remove, [Symbol.dispose]: remove }
  })
  answer<unknown, Given>(fs.promises, 'mkdtempDisposable', async (node, given) => {
    const path = await fs.promises.mkdtemp(...given)
    const remove = boundTo(node, fs.promises.rm.bind(fs.promises, resolve(String(path)), EVERYTHING), visitDisk)
    return { path, remove, [Symbol.asyncDispose]: remove }
  })
  answer(fs, 'mkstempSync', (node, given) => {
    const { text, path } = drawPath(node, given)
    return { path, fd: fs.openSync(text, ...NEW_FILE) }
  })
  answer(fs.promises, 'mkstemp', async (node, given) => {
    const { text, path } = drawPath(node, given)
    return { path, handle: await fs.promises.open(text, ...NEW_FILE) }
  })
  answer(fs, 'mkstemp', (node, given) => {
    const done = given.at(-1) as Done
    if (typeof done !== 'function') throw invalidType('cb', 'function', done)
    const { text, path } = drawPath(node, given.slice(0, -1))
    fs.open(text, ...NEW_FILE, (error, fd) => (error === null ? done(null, { path, fd }) : done(error)))
  })
}

/** `path` is `text` in the caller's encoding. */
function drawPath(node: SimulatedNode, [prefix, options]: readonly unknown[]): { text: string; path: Buffer | string } {
  if (!isPath(prefix)) throw invalidType('prefix', 'string', prefix)
  const text = temporaryPath(node, prefix)
  return { text, path: named(text, Buffer.isBuffer(prefix) ? 'buffer' : optionsOf(options as object).encoding) }
}
