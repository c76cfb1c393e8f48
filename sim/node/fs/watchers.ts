/** `fs.watch` and its relatives. As on some network file systems, a watcher keeps its process alive and reports nothing. */
import { EventEmitter, once } from 'node:events'
import fs from 'node:fs'
import { resolve } from 'node:path'
import { warnOutside } from '../../service/guard/warn.ts'
import { answer, type SimulatedNode } from '../answers.ts'
import { perProcess } from '../patching.ts'
import { endIfAborted } from './files.ts'
import { fileError, invalidType, isPath, type Path, textOfPath } from './values.ts'

type Listener = (...values: unknown[]) => void

interface WatchOptions {
  readonly persistent?: boolean
  readonly signal?: AbortSignal
  readonly throwIfNoEntry?: boolean
}

class Watcher extends EventEmitter {
  readonly #node: SimulatedNode
  #release: (() => void) | undefined
  #isClosed = false

  constructor(node: SimulatedNode, { persistent = true }: WatchOptions) {
    super()
    this.#node = node
    if (persistent) this.ref()
    warnOutside(
      'fs.watch or fs.watchFile',
      'reports no changes in a simulation. To test a reload, trigger it with sim.call() or a signal',
    )
  }

  ref(): this {
    if (!this.#isClosed) this.#release ??= this.#node.hold()
    return this
  }

  unref(): this {
    this.#release?.()
    this.#release = undefined
    return this
  }

  close(): void {
    this.#end('close')
  }

  /** The same for a watcher of `watchFile`. */
  stop(): void {
    this.#end('stop')
  }

  #end(event: 'close' | 'stop'): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.unref()
    process.nextTick(() => this.emit(event))
  }
}

/** By path. Bound: the files that the process passes to `watchFile`. */
const pollersOf = perProcess(() => new Map<string, Watcher>())

export function patchWatchers(): void {
  answer<unknown, [Path, ...unknown[]]>(fs, 'watch', (node, [path, ...rest]) => {
    const watcher = watch(node, path, Object(rest[0]))
    const listener = rest.find((each) => typeof each === 'function')
    return listener === undefined ? watcher : watcher.on('change', listener as Listener)
  })
  answer<unknown, [Path, unknown]>(fs.promises, 'watch', async function* (node, [path, given]) {
    const options: WatchOptions = Object(given)
    endIfAborted(options.signal)
    // The event has no arguments, so nothing is yielded.
    yield* await once(watch(node, path, options), 'close')
    endIfAborted(options.signal)
  })
  answer(fs, 'watchFile', (node, [path, ...rest]) => {
    const key = keyOf(path)
    const listener = rest.find((each) => typeof each === 'function')
    if (listener === undefined) throw invalidType('listener', 'function', rest[1])
    const watcher = pollersOf(node).get(key) ?? new Watcher(node, Object(rest[0]))
    pollersOf(node).set(key, watcher)
    return watcher.on('change', listener as Listener)
  })
  answer(fs, 'unwatchFile', (node, [path, listener]) => {
    const watcher = pollersOf(node).get(keyOf(path))
    if (typeof listener === 'function') watcher?.off('change', listener as Listener)
    else watcher?.removeAllListeners('change')
    if (watcher?.listenerCount('change') !== 0) return
    watcher.stop()
    pollersOf(node).delete(keyOf(path))
  })
}

function keyOf(path: unknown): string {
  if (!isPath(path)) throw invalidType('filename', 'string', path)
  return resolve(textOfPath(path))
}

function watch(node: SimulatedNode, path: Path, options: WatchOptions): Watcher {
  if (!fs.existsSync(keyOf(path)) && options.throwIfNoEntry !== false)
    throw Object.assign(fileError('ENOENT', 'watch', textOfPath(path)), { filename: textOfPath(path) })
  const watcher = new Watcher(node, options)
  const { signal } = options
  const close = (): void => watcher.close()
  if (signal?.aborted === true) close()
  signal?.addEventListener('abort', close)
  return watcher.once('close', () => signal?.removeEventListener('abort', close))
}
