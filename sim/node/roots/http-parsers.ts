/**
 * An HTTP parser is a root for the garbage collector, and leads to its whole simulation. Node frees it when its stream emits `close`,
 * which never happens once the process has ended.
 */
import type { EventEmitter } from 'node:events'
import http from 'node:http'
import { PassThrough } from 'node:stream'
import { runHandler } from '../../service/owner.ts'
import { answer, replace, type SimulatedNode } from '../answers.ts'
import { silence, untilExit } from '../http2/teardown.ts'

interface Parser {
  readonly socket?: EventEmitter | null
  /** Takes it off its server's list. Node calls this whenever it frees one. */
  remove(): void
  close(): void
}

/** By parser in use: cancels its closing. Node reuses a freed parser, also for another process or the test. */
const cancellations = new WeakMap<object, () => void>()

export function closeParsersAtExit(): void {
  const prototype = parserPrototype()
  if (prototype === undefined) return
  answer<Parser, unknown[]>(prototype, 'initialize', (node, given, parser, original) => {
    cancellations.getOrInsertComputed(parser, () => closeAtExit(node, parser))
    return original(...given)
  })
  replace(prototype, 'remove', (original, parser, given) => {
    cancellations.get(parser as Parser)?.()
    cancellations.delete(parser as Parser)
    return Reflect.apply(original, parser, given)
  })
}

/** Returns a function that cancels it. */
function closeAtExit(node: SimulatedNode, parser: Parser): () => void {
  if (!node.host.process.ended) return untilExit(node, () => close(parser))
  // A request gets its parser in a later tick, which may follow the exit. Further ticks may still deliver its error.
  const timer = runHandler(() => setTimeout(() => close(parser)).unref())
  return () => runHandler(() => clearTimeout(timer))
}

function close(parser: Parser): void {
  // A late event would make Node put the closed parser back into its pool.
  if (parser.socket) silence(parser.socket)
  parser.remove()
  parser.close()
}

/** Node does not export the class. */
function parserPrototype(): object | undefined {
  const stream = new PassThrough()
  http.createServer().emit('connection', stream)
  const parser = Object(Reflect.get(stream, 'parser')) as object
  stream.destroy()
  return 'remove' in parser && 'close' in parser ? (Object.getPrototypeOf(parser) as object) : undefined
}
