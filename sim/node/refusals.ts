/** What would write to the real disk, change the real process or start another. A simulated host is refused before it has an effect. */
import workerThreads from 'node:worker_threads'
import { findGuards, type Guard } from '../service/guard/guards.ts'
import { checked } from '../service/guard/patch.ts'
import { answer, presentNode } from './answers.ts'
import { UMASK } from './fs/files.ts'
import { patchConstructor } from './patching.ts'
import { GLOBALS } from './realms.ts'

/** Found before anything is patched, since the modules that this loads keep their own references to Node's timers. */
const GUARDS: readonly Guard[] = findGuards('node', 'refuse', ({ text }) => presentNode()?.host.refuse(text))

export function patchRefusals(): void {
  for (const start of GUARDS) start()
  answer(process, 'umask', ({ host }, [mask]) => (mask === undefined ? UMASK : host.refuse('process.umask')))
  for (const name of ['MessageChannel', 'BroadcastChannel']) {
    patchConstructor([...GLOBALS, workerThreads], name, ({ host }) =>
      host.refuse(`a ${name}`, 'use an EventEmitter within a process'),
    )
  }
  refuseReportSettings()
  suppressFinalizers()
}

/** They would make the real process write a report later. */
function refuseReportSettings(): void {
  for (const [name, { set }] of Object.entries(Object.getOwnPropertyDescriptors(process.report))) {
    if (set === undefined) continue
    const guarded = checked(set, () => presentNode()?.host.refuse(`process.report.${name}`))
    Object.defineProperty(process.report, name, { set: guarded as (value: unknown) => void })
  }
}

/** The garbage collector would call them at a real time and outside any host. The language allows that they are never called. */
function suppressFinalizers(): void {
  globalThis.FinalizationRegistry = new Proxy(FinalizationRegistry, {
    construct: (target, [cleanup]: unknown[], maker) => {
      const isSuppressed = typeof cleanup === 'function' && presentNode() !== undefined
      return Reflect.construct(target, [isSuppressed ? () => {} : cleanup], maker) as object
    },
  })
}
