/** Work that Node gives to its thread pool takes no virtual time, and completes in the order in which it was started. */
import { waitForRealWork } from '../kernel/settle.ts'
import { runHandler } from '../service/owner.ts'
import type { SimulatedNode } from './answers.ts'

/** Runs a computation on the real thread pool while the simulation waits. The promise settles in a virtual event. */
export function computePromised<Result>(node: SimulatedNode, start: () => Promise<Result>): Promise<Result> {
  const work = runHandler(start)
  waitForRealWork(work)
  return new Promise((resolve) => node.soon(() => resolve(work)))
}

export type Callback = (...results: readonly unknown[]) => void

/** The same for a function that takes a callback. Invalid arguments throw at once, as in Node. */
export function computeCallingBack(node: SimulatedNode, start: (done: Callback) => void, done: Callback): void {
  let results: readonly unknown[] = []
  const { promise: work, resolve: finish } = Promise.withResolvers<void>()
  runHandler(() =>
    start((...given) => {
      results = given
      finish()
    }),
  )
  waitForRealWork(work)
  node.soon(() => done(...results))
}
