/** A package's child process fails as if its command were not installed. Each form reports that where Node would. */
import childProcess, { type ChildProcess } from 'node:child_process'
import { PassThrough } from 'node:stream'
import { getSystemErrorMap } from 'node:util'
import { isDenial } from '../../service/guard/refusals.ts'
import { answer, type SimulatedNode } from '../answers.ts'

/** As Node has normalized them. `args` begins with the command. */
interface SpawnOptions {
  readonly file: string
  readonly args?: readonly string[]
  readonly stdio?: string | readonly unknown[]
}

const ENOENT = [...getSystemErrorMap()].find(([, [code]]) => code === 'ENOENT')?.[0]
const NOT_STARTED = { status: null, signal: null, output: null, pid: 0, stdout: null, stderr: null }

/** A real child's pipes are sockets, which a package with a helper process unrefs. */
class Pipe extends PassThrough {
  ref(): this {
    return this
  }

  unref(): this {
    return this
  }
}

/** Must be called after the guards have started, whose errors it catches. */
export function patchChildren(): void {
  answer<ChildProcess, [SpawnOptions]>(
    childProcess.ChildProcess.prototype,
    'spawn',
    (node, [options], child, original) => {
      releaseHandle(child)
      const { file, args = [] } = options
      const error = spawnError(() => original(options), 'spawn', file, args.slice(1))
      failLater(node, Object.assign(child, { spawnfile: file, spawnargs: args }), options, error)
      return ENOENT
    },
  )
  for (const name of ['spawnSync', 'execFileSync', 'execSync']) {
    answer<unknown, [file: string, args?: unknown]>(childProcess, name, (_, given, __, original) => {
      const [file, args] = given
      const error = spawnError(() => original(...given), 'spawnSync', file, Array.isArray(args) ? args : [])
      if (name === 'spawnSync') return { error, ...NOT_STARTED }
      throw Object.assign(error, NOT_STARTED)
    })
  }
}

/** Completes the error with which the guard denies `start`. A refusal is thrown. */
function spawnError(start: () => unknown, call: string, path: string, spawnargs: readonly unknown[]): Error {
  let error: unknown
  try {
    start()
  } catch (thrown) {
    error = thrown
  }
  if (!isDenial(error)) throw error
  const syscall = `${call} ${path}`
  return Object.assign(error, { message: `${syscall} ENOENT`, errno: ENOENT, syscall, path, spawnargs })
}

/** `kill()` must not reach a handle without a process. Node never frees such a handle, so it must not retain the host either. */
function releaseHandle(child: ChildProcess): void {
  const handle = Object(Reflect.get(child, '_handle')) as object
  for (const key of Reflect.ownKeys(handle)) Reflect.deleteProperty(handle, key)
  Object.assign(child, { _handle: null })
}

function failLater(node: SimulatedNode, child: ChildProcess, options: SpawnOptions, error: Error): void {
  const modes =
    typeof options.stdio === 'string' ? [options.stdio, options.stdio, options.stdio] : (options.stdio ?? [])
  const stdio = Array.from({ length: Math.max(3, modes.length) }, (_, descriptor) => {
    const mode = modes[descriptor] ?? (descriptor < 3 ? 'pipe' : 'ignore')
    return mode === 'pipe' || mode === 'overlapped' ? new Pipe() : null
  })
  const [stdin, ...outputs] = stdio
  Object.assign(child, { pid: undefined, stdio, stdin, stdout: stdio[1], stderr: stdio[2] })
  if (modes.includes('ipc')) Object.assign(child, closedChannel(error))
  // In an event, so that a package that retries at once cannot starve the run.
  node.soon(() => {
    Object.assign(child, { exitCode: ENOENT })
    stdin?.destroy()
    for (const output of outputs) output?.end().resume()
    node.soon(() => child.emit('close', ENOENT, null))
    child.emit('error', error)
  })
}

function closedChannel(error: Error): Pick<ChildProcess, 'send' | 'disconnect'> {
  return {
    send(...given: readonly unknown[]): boolean {
      const done = given.at(-1)
      if (typeof done === 'function') process.nextTick(done, error)
      return false
    },
    disconnect(): void {},
  }
}
