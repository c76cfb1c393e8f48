/** An async hook costs time for every promise until it is disabled, and so does an `AsyncLocalStorage` before Node 24. */
import asyncHooks, { type AsyncHook, type AsyncLocalStorage } from 'node:async_hooks'
import { answer, presentNode, type SimulatedNode } from '../answers.ts'
import { patchConstructor, presentProgram } from '../patching.ts'

export function patchAsyncHooks(): void {
  patchConstructor([asyncHooks], 'AsyncLocalStorage', (_, given, original) => {
    const storage = original(...given) as AsyncLocalStorage<unknown>
    disableAfterLastUser(storage)
    return storage
  })
  answer(asyncHooks, 'createHook', (node, given, _, original) => {
    const hook = original(...given) as AsyncHook
    // A service's hook may belong to a module that all hosts share.
    if (presentProgram() !== undefined) afterEnd(node, () => hook.disable())
    return hook
  })
}

/** Services share modules, so others may use the storage that one has created. */
function disableAfterLastUser(storage: AsyncLocalStorage<unknown>): void {
  // `run` and `enterWith` call this method. A storage without it is not built on hooks, and costs nothing.
  const enable: unknown = Reflect.get(storage, '_enable')
  if (typeof enable !== 'function') return
  /** `undefined` is the test, which never ends. Bound: the running processes. */
  const users = new Set<SimulatedNode | undefined>()
  const value = (): void => {
    enable.call(storage)
    const node = presentNode()
    if (users.has(node)) return
    users.add(node)
    if (node === undefined) return
    afterEnd(node, () => {
      users.delete(node)
      if (users.size === 0) storage.disable()
    })
  }
  Object.defineProperty(storage, '_enable', { configurable: true, writable: true, value })
}

/** The `finally` blocks of a process still run after `process.exit()`. */
function afterEnd({ host }: SimulatedNode, then: () => void): void {
  if (host.process.ended) queueMicrotask(then)
  else host.process.whenEnded(then)
}
