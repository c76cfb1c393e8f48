/** What would write to the real disk, change the real process or start another. A simulated host is refused before it has an effect. */
import cluster from 'node:cluster'
import crypto from 'node:crypto'
import http2 from 'node:http2'
import inspector from 'node:inspector'
import os from 'node:os'
import tty from 'node:tty'
import v8 from 'node:v8'
import workerThreads from 'node:worker_threads'
import { quietly } from '../service/main-process.ts'
import { checked, type Escape, PROCESSES_AND_THREADS } from '../service/escapes.ts'
import { answer, presentNode } from './answers.ts'
import { UMASK } from './fs/files.ts'
import { patchConstructor } from './patching.ts'
import { GLOBALS, NodeModule } from './realms.ts'

export function patchRefusals(): void {
  const escapes: readonly Escape[] = [
    ...PROCESSES_AND_THREADS,
    [cluster, ['fork', 'setupPrimary', 'setupMaster'], 'a real process'],
    [http2, ['performServerHandshake'], 'HTTP/2'],
    [inspector.Session.prototype, ['connect', 'connectToMainThread'], 'the inspector'],
    ...[inspector, builtin('node:inspector/promises')].map((holder): Escape => [
      holder,
      ['open', 'close', 'waitForDebugger'],
      'the inspector',
    ]),
    ...named('process', process, ['abort', 'reallyExit', 'execve', '_kill', '_debugProcess', '_debugEnd']),
    ...named('process', process, ['setuid', 'seteuid', 'setgid', 'setegid', 'setgroups', 'initgroups']),
    ...named('process.report', process.report, ['writeReport']),
    ...named('process.finalization', Object(Reflect.get(process, 'finalization')) as object, [
      'register',
      'registerBeforeExit',
    ]),
    ...named('v8', v8, [
      'writeHeapSnapshot',
      'getHeapSnapshot',
      'setHeapSnapshotNearHeapLimit',
      'setHeapProfileNearHeapLimit',
    ]),
    ...named('v8', v8, ['setFlagsFromString', 'takeCoverage', 'stopCoverage', 'startCpuProfile', 'startHeapProfile']),
    ...named('os', os, ['setPriority']),
    ...named('crypto', crypto, ['setEngine', 'setFips']),
    ...named('trace_events', builtin('node:trace_events'), ['createTracing']),
    ...named('wasi', builtin('node:wasi'), ['WASI']),
  ]
  for (const escape of escapes) refuse(escape)
  // Node itself opens the standard streams this way, for whoever uses them first.
  refuse([tty, ['ReadStream', 'WriteStream'], 'a real terminal'], ([descriptor]) => Number(descriptor) > 2)
  answer(process, 'umask', ({ host }, [mask]) => (mask === undefined ? UMASK : host.refuse('process.umask')))
  for (const name of ['MessageChannel', 'BroadcastChannel']) {
    patchConstructor([...GLOBALS, workerThreads], name, ({ host }) =>
      host.refuse(`a ${name}`, 'use an EventEmitter within a process'),
    )
  }
  refuseReportSettings()
  refuseDatabaseFiles()
  suppressFinalizers()
}

function named(prefix: string, holder: object, names: readonly string[]): Escape[] {
  return names.map((name) => [holder, [name], `${prefix}.${name}`])
}

function refuse([holder, names, what]: Escape, applies: (given: readonly unknown[]) => boolean = () => true): void {
  for (const name of names) {
    const original: unknown = Reflect.get(holder, name)
    if (typeof original !== 'function') continue
    Reflect.set(
      holder,
      name,
      checked(original, (given) => {
        if (applies(given)) presentNode()?.host.refuse(what)
      }),
    )
  }
}

/** Empty if this version or thread of Node lacks the module. The user did not ask for it, so its experimental warning is dropped. */
function builtin(name: string): object {
  return quietly(() => NodeModule.createRequire(process.execPath)(name) as object) ?? {}
}

/** They would make the real process write a report later. */
function refuseReportSettings(): void {
  for (const [name, { set }] of Object.entries(Object.getOwnPropertyDescriptors(process.report))) {
    if (set === undefined) continue
    const guarded = checked(set, () => presentNode()?.host.refuse(`process.report.${name}`))
    Object.defineProperty(process.report, name, { set: guarded as (value: unknown) => void })
  }
}

const SQL_LITERALS_AND_COMMENTS = /'[^']*'|"[^"]*"|--.*|\/\*[^]*?\*\//g
const SQL_THAT_OPENS_FILES = /(?:^|;)\s*(?:ATTACH|VACUUM\b[^;]*\bINTO)\b/i

/** SQLite opens files without `node:fs`, so only databases in memory are allowed. */
function refuseDatabaseFiles(): void {
  const sqlite: { readonly DatabaseSync?: { readonly prototype: object } } = builtin('node:sqlite')
  if (sqlite.DatabaseSync === undefined) return
  const what = 'a node:sqlite file'
  refuse([sqlite, ['Database', 'DatabaseSync'], what], ([path]) => path !== ':memory:')
  refuse([sqlite, ['backup'], what])
  refuse([sqlite.DatabaseSync.prototype, ['exec', 'prepare'], what], ([sql]) => opensFiles(sql))
}

export function opensFiles(sql: unknown): boolean {
  return typeof sql === 'string' && SQL_THAT_OPENS_FILES.test(sql.replace(SQL_LITERALS_AND_COMMENTS, ' '))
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
