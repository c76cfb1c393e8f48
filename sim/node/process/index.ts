/**
 * Gives each simulated process its own `process`, and each program its own `console`. The methods of the real process are patched
 * too, for modules that all hosts share and that hold a reference to it.
 */
import { EventEmitter } from 'node:events'
import fs from 'node:fs'
import realProcess from 'node:process'
import { parseEnv } from 'node:util'
import { PLACE_CLUSTER } from '../../../src/cluster/simulated.ts'
import { isUncatchable } from '../../process/signals.ts'
import { forwardWarning } from '../../service/guard/warn.ts'
import { provideProcesses } from '../../service/node.ts'
import { answer, presentNode, replace, type SimulatedNode } from '../answers.ts'
import { refuseDirectCall } from '../confinement/direct.ts'
import { mainGlobal } from '../realms.ts'
import { createConsole } from './console.ts'
import { perProcessGlobal } from './globals.ts'
import { Lifecycle, rejectionOwners } from './lifecycle.ts'
import { define } from './object.ts'

const ADDING = ['on', 'once', 'addListener', 'prependListener', 'prependOnceListener']
const EMITTER_METHODS = [
  ...ADDING,
  'off',
  'removeListener',
  'removeAllListeners',
  'listeners',
  'rawListeners',
  'listenerCount',
  'eventNames',
  'setMaxListeners',
  'getMaxListeners',
]

/** Node may emit these in a host's async context, and the listeners of the real process must get them. */
const REAL_EVENTS: ReadonlySet<unknown> = new Set([
  'uncaughtException',
  'uncaughtExceptionMonitor',
  'unhandledRejection',
  'exit',
  'beforeExit',
])

const lifecycles = new WeakMap<SimulatedNode, Lifecycle>()

export function patchProcess(): void {
  provideProcesses((node) => lifecycleOf(node as SimulatedNode))
  perProcessGlobal('process', (node) => lifecycleOf(node).object)
  perProcessGlobal('console', (node) => (isProgram(node) ? createConsole(lifecycleOf(node).object) : undefined))
  Reflect.set(globalThis, PLACE_CLUSTER, (options: unknown) => {
    refuseDirectCall('new Cluster()')
    return presentNode()?.host.control.place(options)
  })
  for (const each of new Set([realProcess, mainGlobal.process])) patchEvents(each)
  answer(realProcess, 'kill', (node, [pid, signal]) => lifecycleOf(node).kill(pid, signal))
  answer(realProcess, 'hasUncaughtExceptionCaptureCallback', (node) => lifecycleOf(node).capture !== undefined)
  answer(realProcess, 'setUncaughtExceptionCaptureCallback', (node, [callback]: [Lifecycle['capture'] | null]) => {
    lifecycleOf(node).capture = callback ?? undefined
  })
  answer(realProcess, 'addUncaughtExceptionCaptureCallback', (node, [callback]: [() => unknown], _, original) =>
    typeof callback === 'function' ? void lifecycleOf(node).addedCaptures.unshift(callback) : original(callback),
  )
}

/** `process.exit()` in a service. Shutdown code may call it. Anywhere else, it is meant to end more than this one service. */
export function exitService(node: SimulatedNode, code: unknown): void {
  const lifecycle = lifecycleOf(node)
  if (!lifecycle.wasSignalled)
    node.host.refuse('process.exit', 'throw an error, or run the entry file with the program option')
  lifecycle.unwindAfter(() => lifecycle.exit(code))
}

function isProgram({ host }: SimulatedNode): boolean {
  return host.control.program !== undefined
}

function lifecycleOf(node: SimulatedNode): Lifecycle {
  const known = lifecycles.get(node)
  if (known !== undefined) return known
  const lifecycle = new Lifecycle(node)
  lifecycles.set(node, lifecycle)
  if (isProgram(node)) define(lifecycle.object, programMethods(node, lifecycle))
  return lifecycle
}

function programMethods(node: SimulatedNode, lifecycle: Lifecycle): object {
  const { control } = node.host
  return {
    exit: (code?: number) => lifecycle.unwindAfter(() => lifecycle.exit(code)),
    reallyExit: (code?: number) => lifecycle.unwindAfter(() => control.exited(code ?? 0)),
    abort: () => lifecycle.unwindAfter(() => control.killed('SIGABRT')),
    loadEnvFile: (path = '.env'): void => {
      for (const [key, value] of Object.entries(parseEnv(fs.readFileSync(path, 'utf8'))))
        lifecycle.object.env[key] ??= value
    },
  }
}

function patchEvents(shared: NodeJS.Process): void {
  for (const name of EMITTER_METHODS) {
    answer(shared, name, (node, given) => {
      if (ADDING.includes(name) && isUncatchable(given[0])) {
        throw Object.assign(new Error('uv_signal_start EINVAL'), {
          code: 'EINVAL',
          errno: -22,
          syscall: 'uv_signal_start',
        })
      }
      return Reflect.apply(Reflect.get(EventEmitter.prototype, name), lifecycleOf(node).object, given)
    })
  }
  answer(shared, 'emit', (node, given: [string, ...unknown[]], _, original) => {
    const [event, detail] = given
    if (REAL_EVENTS.has(event)) return original(...given)
    if (event === 'warning') {
      if (isProgram(node)) {
        node.write(2, `(node:${node.host.control.pid}) ${String(detail)}\n`)
        forwardWarning(detail)
      } else original(...given)
    }
    const events: EventEmitter = lifecycleOf(node).object
    return events.emit(...given)
  })
  // Node emits this event outside the async context of the promise.
  replace(shared, 'emit', (original, self, given) => {
    const promise = given[1] as Promise<unknown>
    const node = given[0] === 'rejectionHandled' ? rejectionOwners.get(promise) : undefined
    if (node === undefined) return Reflect.apply(original, self, given)
    node.host.run(() => node.soon(() => lifecycleOf(node).object.emit('rejectionHandled', promise)))
    return true
  })
}
