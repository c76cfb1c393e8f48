/** Each program has a working directory of its own, which starts as that of the test. Services share the test's. */
import fs from 'node:fs'
import { mainProcess } from '../../service/main-process.ts'
import { answer, type SimulatedNode } from '../answers.ts'
import { fileError, invalidType } from './values.ts'

const directories = new WeakMap<SimulatedNode, string>()
const patches = new WeakSet<object>()

export function hasOwnDirectory(node: SimulatedNode): boolean {
  return directories.has(node)
}

/** May be called again, to cover a wrapper such as that of graceful-fs, which caches one directory for all callers. */
export function patchWorkingDirectory(): void {
  // Under Jest these differ, and `node:path` asks the second.
  for (const holder of [process, mainProcess]) {
    if (patches.has(Reflect.get(holder, 'cwd'))) continue
    answer(holder, 'cwd', (node, _, __, original) => directories.get(node) ?? original())
    answer(holder, 'chdir', (node, [path]) => changeDirectory(node, path))
    patches.add(Reflect.get(holder, 'cwd'))
  }
}

function changeDirectory(node: SimulatedNode, path: unknown): void {
  if (node.host.control.program === undefined)
    node.host.refuse('process.chdir', 'use the program option, which gives each process its own working directory')
  if (typeof path !== 'string') throw invalidType('directory', 'string', path)
  try {
    if (!fs.statSync(path).isDirectory()) throw fileError('ENOTDIR', 'chdir')
    directories.set(node, fs.realpathSync(path))
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException
    throw code === undefined || syscall === undefined ? error : fileError(code, 'chdir', process.cwd(), path)
  }
}
