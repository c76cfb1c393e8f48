/** Node's classes are shared, so each socket, server and open file remembers the program that made it. */
import dgram from 'node:dgram'
import dns from 'node:dns'
import { EventEmitter } from 'node:events'
import fs from 'node:fs'
import net from 'node:net'
import { markSimulated } from '../../service/guard/real-streams.ts'
import { isVisit, leaveVisit } from '../../service/owner.ts'
import { presentNode, replace, type SimulatedNode } from '../answers.ts'
import { FileHandle } from '../fs/handle.ts'
import { patchConstructor, presentProgram } from '../patching.ts'
import { isCalledByProgram, refuseDirectCall, visitDisk } from './direct.ts'

/** A direct call has made the object, so only the stack showed that it is a program's. */
export const UNKNOWN_HOST = 'unknown host'

type Maker = SimulatedNode | typeof UNKNOWN_HOST

const makers = new WeakMap<object, Maker>()

export function makerOf(object: unknown): Maker | undefined {
  return makers.get(object as object)
}

export function recordMaker<Made extends object>(object: Made): Made {
  const maker = presentNode() === undefined && isCalledByProgram() ? UNKNOWN_HOST : presentProgram()
  if (maker !== undefined) makers.set(object, maker)
  return object
}

export function trackObjects(): void {
  const files = [...new Set([FileHandle, ...classesOf(fs)].map((each) => Object(each).prototype as object))].filter(
    (prototype) => prototype instanceof EventEmitter,
  )
  const sockets = [net.Socket, net.Server, dgram.Socket].map(({ prototype }) => prototype)
  // Every emitter's constructor calls this, so the classes themselves stay as they are.
  replace(EventEmitter, 'init', (original, self, given) => {
    const inherits = (prototype: object): boolean => Object.prototype.isPrototypeOf.call(prototype, self as object)
    const isFile = files.some(inherits)
    // It would open its file in a later tick.
    if (isFile) refuseDirectCall('a stream class of node:fs')
    if (isFile && presentNode() !== undefined) markSimulated(self as object)
    if (isFile || sockets.some(inherits)) recordMaker(self as object)
    return Reflect.apply(original, self, given)
  })
  for (const holder of [dns, dns.promises])
    patchConstructor([holder], 'Resolver', (_, given, original) => recordMaker(original(...given)))
  for (const prototype of files) keepOnDisk(prototype)
}

/** Does not read constants such as `F_OK`, which warn. */
function classesOf(module: object): unknown[] {
  return Object.keys(module).flatMap((name) => (/^[A-Z][a-z]/.test(name) ? [Reflect.get(module, name)] : []))
}

function keepOnDisk(prototype: object): void {
  for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(prototype))) {
    // Node takes another `open` for a user's override. An own `emit` is the patch below, from an earlier copy of the simulator.
    if (typeof value !== 'function' || ['constructor', 'open', 'emit'].includes(name)) continue
    replace(prototype, name, (original, self, given) => {
      const maker = presentNode() === undefined || isVisit() ? makerOf(self) : undefined
      return typeof maker === 'object' ? visitDisk(maker, original, self, given) : Reflect.apply(original, self, given)
    })
  }
  // A listener may be the test's. Node's private events have symbols.
  replace(prototype, 'emit', (original, self, given) => {
    const emit = (): unknown => Reflect.apply(original, self, given)
    return typeof given[0] === 'string' ? leaveVisit(emit) : emit()
  })
}
