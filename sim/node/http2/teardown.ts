/**
 * Native code keeps open streams, pending writes and the callbacks of unanswered frames alive, and through them the whole simulation.
 * They are released when their process ends, without running any more of its code.
 */
import type { EventEmitter } from 'node:events'
import { runHandler } from '../../service/owner.ts'
import { answer, type SimulatedNode } from '../answers.ts'
import { perProcess } from '../patching.ts'
import { type Http2Parts, nativeMethods } from './private-parts.ts'

type Callback = (...given: unknown[]) => void

/** Bound: the streams, writes, pings and settings that the process has open. */
const releasesOf = perProcess(({ host }) => {
  const releases = new Set<() => void>()
  const releaseAll = (): void => {
    for (const release of releases) release()
    releases.clear()
  }
  // Later, since the process may end within a native call.
  host.process.whenEnded(() => runHandler(() => queueMicrotask(releaseAll)))
  return releases
})

/** Calls `release` when the process ends, unless the returned function is called before. */
export function untilExit(node: SimulatedNode, release: () => void): () => void {
  const releases = releasesOf(node).add(release)
  return () => void releases.delete(release)
}

export function destroyAtExit(node: SimulatedNode, stream: EventEmitter, parts: Http2Parts): void {
  const destroy = (): void => {
    const handle = Reflect.get(stream, parts.handle) as { destroy(): void } | undefined
    silence(stream)
    if (handle === undefined) return
    handle.destroy()
    // Ticks of the process may still be queued, and a call on a destroyed handle aborts Node.
    for (const name of nativeMethods(parts.streamHandle)) Reflect.set(handle, name, () => 0)
  }
  stream.once('close', untilExit(node, destroy))
}

export function silence(emitter: EventEmitter): void {
  emitter.emit = () => false
}

/** Destroying a stream completes its writes. */
export function silenceWritesAtExit({ stream }: Http2Parts): void {
  for (const name of ['_write', '_writev']) {
    answer<unknown, unknown[]>(stream, name, ({ host }, given, _, original) =>
      original(...given.slice(0, -1), (error: unknown) => {
        if (!host.process.ended) (given.at(-1) as Callback)(error)
      }),
    )
  }
}

/** A callback for one call, which leads to nothing once the process has ended. */
export function detachedAtExit(node: SimulatedNode, callback: Callback): Callback {
  const slot: { callback?: Callback } = {}
  const forget = untilExit(node, () => delete slot.callback)
  slot.callback = (...given) => {
    forget()
    callback(...given)
  }
  return callSlot.bind(slot)
}

function callSlot(this: { callback?: Callback }, ...given: unknown[]): void {
  this.callback?.(...given)
}
