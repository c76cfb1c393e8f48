/** `fs.cp`, built on the simulated functions. Node's own reaches the real disk directly. */
import fs from 'node:fs'
import { dirname, join, resolve, sep } from 'node:path'
import { answer } from '../answers.ts'
import { type Done, invalidType, isPath, textOfPath } from './values.ts'

type Name =
  | 'chmod'
  | 'copyFile'
  | 'lstat'
  | 'mkdir'
  | 'readdir'
  | 'readlink'
  | 'realpath'
  | 'stat'
  | 'symlink'
  | 'unlink'
  | 'utimes'
/** Calls a function of `node:fs` in its synchronous or its promise form. */
type Call = (name: Name, ...given: unknown[]) => unknown
/** Yields each result, and gets it back once it has settled. */
type Steps<Result = void> = Generator<unknown, Result, unknown>

const FLAGS = ['dereference', 'errorOnExist', 'force', 'preserveTimestamps', 'recursive', 'verbatimSymlinks'] as const

const callSync: Call = (name, ...given) => Reflect.apply(fs[`${name}Sync`], fs, given)
const callAsync: Call = (name, ...given) => Reflect.apply(fs.promises[name], fs.promises, given)

export function patchCopy(): void {
  answer(fs, 'cpSync', (_, given) => {
    const steps = start(callSync, given)
    for (let next = steps.next(); next.done !== true; next = steps.next(next.value)) {
      if (next.value instanceof Promise)
        throw Object.assign(new TypeError('The "filter" of cpSync must not return a promise'), {
          code: 'ERR_INVALID_RETURN_VALUE',
        })
    }
  })
  answer(fs.promises, 'cp', async (_, given) => finish(start(callAsync, given)))
  answer(fs, 'cp', (_, given) => {
    const done = given.at(-1) as Done
    if (typeof done !== 'function') throw invalidType('cb', 'function', done)
    finish(start(callAsync, given.slice(0, -1))).then(
      () => process.nextTick(done, null),
      (error: unknown) => process.nextTick(done, error),
    )
  })
}

async function finish(steps: Steps): Promise<void> {
  let next = steps.next()
  while (next.done !== true) {
    next = await Promise.resolve(next.value).then(
      (result) => steps.next(result),
      (error: unknown) => steps.throw(error),
    )
  }
}

function start(call: Call, [from, to, given = {}]: readonly unknown[]): Steps {
  if (!isPath(from)) throw invalidType('src', 'string', from)
  if (!isPath(to)) throw invalidType('dest', 'string', to)
  if (typeof given !== 'object' || given === null) throw invalidType('options', 'object', given)
  const options: fs.CopyOptions = given
  for (const flag of FLAGS)
    if (flag in options && typeof options[flag] !== 'boolean')
      throw invalidType(`options.${flag}`, 'boolean', options[flag])
  if (options.filter !== undefined && typeof options.filter !== 'function')
    throw invalidType('options.filter', 'function', options.filter)
  return copy(call, textOfPath(from), textOfPath(to), options)
}

function* copy(call: Call, from: string, to: string, options: fs.CopyOptions): Steps {
  if (options.filter !== undefined && !(yield options.filter(from, to))) return
  const stat = options.dereference === true ? 'stat' : 'lstat'
  const source = (yield call(stat, from, { bigint: true })) as fs.BigIntStats
  const target = yield* ifPresent(() => call(stat, to, { bigint: true }))
  if (source.ino === target?.ino) throw copyError('ERR_FS_CP_EINVAL', 'src and dest cannot be the same', to)
  if (source.isDirectory()) {
    if (target?.isDirectory() === false)
      throw copyError('ERR_FS_CP_DIR_TO_NON_DIR', 'Cannot overwrite a non-directory with a directory', to)
    yield* copyDirectory(call, from, to, options)
    if (target === undefined) yield call('chmod', to, Number(source.mode))
    return
  }
  if (target === undefined) yield call('mkdir', dirname(to), { recursive: true })
  else if (target.isDirectory())
    throw copyError('ERR_FS_CP_NON_DIR_TO_DIR', 'Cannot overwrite a directory with a non-directory', to)
  if (source.isSymbolicLink()) {
    const link = (yield call('readlink', from)) as string
    if (target?.isSymbolicLink() === true) yield call('unlink', to)
    yield call('symlink', options.verbatimSymlinks === true ? link : resolve(dirname(from), link), to)
  } else if (target === undefined || options.force !== false) {
    if (target !== undefined) yield call('unlink', to)
    yield call('copyFile', from, to, options.mode)
    if (options.preserveTimestamps === true) yield call('utimes', to, source.atime, source.mtime)
  } else if (options.errorOnExist === true) throw copyError('ERR_FS_CP_EEXIST', 'Target already exists', to)
}

function* copyDirectory(call: Call, from: string, to: string, options: fs.CopyOptions): Steps {
  const checkApart = (source: unknown, target: unknown): void => {
    if (String(target).startsWith(String(source) + sep))
      throw copyError('ERR_FS_CP_EINVAL', 'Cannot copy a directory into itself', to)
  }
  checkApart(resolve(from), resolve(to))
  if (options.recursive !== true)
    throw copyError('ERR_FS_EISDIR', 'Copying a directory needs the recursive option', from)
  yield call('mkdir', to, { recursive: true })
  // A symbolic link may lead back into the source.
  checkApart(yield call('realpath', from), yield call('realpath', to))
  for (const name of (yield call('readdir', from)) as string[])
    yield* copy(call, join(from, name), join(to, name), options)
}

function* ifPresent(stat: () => unknown): Steps<fs.BigIntStats | undefined> {
  try {
    return (yield stat()) as fs.BigIntStats
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
}

function copyError(code: string, problem: string, path: string): Error {
  return Object.assign(new Error(`${problem}: ${path}`), { code, syscall: 'cp', path })
}
