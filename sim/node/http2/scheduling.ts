/** Keeps what Node's HTTP/2 defers on the real event loop from depending on real time. */
import { waitForQuietTurn } from '../../kernel/settle.ts'
import { adoptTimersWith } from '../../service/guard/adopted-timers.ts'
import { framesBelow } from '../../service/guard/caller.ts'
import { runHandler } from '../../service/owner.ts'
import { answer, presentNode } from '../answers.ts'
import { Immediate } from '../time/immediate.ts'
import { Timeout } from '../time/timeout.ts'
import { type Http2Parts, nativeMethods } from './private-parts.ts'

interface RealImmediate {
  _onImmediate: (...given: unknown[]) => void
  readonly _argv: unknown[] | undefined
}

interface RealTimeout {
  _onTimeout: () => void
  readonly _idleTimeout: number
}

const HTTP2_MODULES = /^node:internal\/(?:http2\/core|js_stream_socket) /

export function patchScheduling({ sessionHandle, streamHandle, NativeStream }: Http2Parts): void {
  adoptTimersWith(adopt)
  for (const prototype of [sessionHandle, streamHandle, NativeStream.prototype as object]) {
    for (const name of nativeMethods(prototype)) {
      answer(prototype, name, (_, given, __, original) => {
        awaitNativeWrites()
        return original(...given)
      })
    }
  }
}

/**
 * Any native call may queue frames, which Node sends in the next turn of the real loop, unseen by `async_hooks`. So the next virtual
 * event waits for a turn without such a call.
 */
export function awaitNativeWrites(): void {
  runHandler(waitForQuietTurn)
}

/** Moves the callback of a real timer that HTTP/2 is setting to a simulated one. */
function adopt(type: 'Timeout' | 'Immediate', timer: object): boolean {
  const node = presentNode()
  if (node === undefined) return false
  const frames = framesBelow(adopt)
  const caller = frames[frames.findIndex((frame) => frame.startsWith('node:timers ')) + 1]
  if (!HTTP2_MODULES.test(caller ?? '')) return false
  if (type === 'Immediate') {
    const real = timer as RealImmediate
    new Immediate(node, real._onImmediate.bind(undefined, ...(real._argv ?? []))).ref()
    real._onImmediate = ignore
  } else {
    // The only one is `unknownProtocolTimeout`, which does no harm if it fires after Node has cleared it.
    const real = timer as RealTimeout
    new Timeout(node, real._onTimeout, real._idleTimeout).unref()
    real._onTimeout = ignore
  }
  return true
}

function ignore(): void {}
