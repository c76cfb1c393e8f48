/**
 * A service that loops without a pause lets nothing else run: no event, no error handler, no time limit of a test runner. Only another
 * thread can say whose code that is. Real timers give it a pulse; when that has stood still for long while a simulation ran, it prints the
 * host whose code was called last, and ends the program.
 */
import inspector from 'node:inspector'
import { Worker } from 'node:worker_threads'
import { tellCalls } from '../service/owner.ts'

/** Far longer than any code takes that comes to an end. */
const PATIENCE_MS = 30_000
const CHECKS = 10
/** On an overloaded machine, loading a service takes that long too. So a check counts less if the process got less of a core than this. */
const FULL_CPU_SHARE = 0.5
/** A blocked process uses no CPU, and must still end. */
const LEAST_WEIGHT = 0.1
/** For the name of a host. */
const MOST_BYTES = 256

/** Shared with the thread: the pulse, whether somebody looks at the program with a debugger, and how many bytes the name has. */
const state = new Int32Array(new SharedArrayBuffer(12))
const name = new Uint8Array(new SharedArrayBuffer(MOST_BYTES))
const encoder = new TextEncoder()

/** As a text, so that a bundle needs no file for it. It counts its own turns: after a machine has slept, a clock would say that much time has passed. */
const THREAD = `
const { state, name, everyMs, checks } = require('node:worker_threads').workerData
let pulse = 0, missed = 0, cpu = process.cpuUsage()
setInterval(() => {
  const { user, system } = process.cpuUsage(cpu)
  cpu = process.cpuUsage()
  const weight = Math.min(1, Math.max(${LEAST_WEIGHT}, (user + system) / 1000 / everyMs / ${FULL_CPU_SHARE}))
  missed = state[0] === pulse && state[1] === 0 && state[2] > 0 ? missed + weight : 0
  pulse = state[0]
  if (missed < checks) return
  const host = Buffer.from(name.slice(0, state[2])).toString()
  require('node:fs').writeSync(2, 'SIMULATION_STUCK: ' + host + ' was called, and nothing else has run for ' + everyMs * checks / 1000 + ' s\\n')
  require('node:fs').writeSync(2, 'Look for a synchronous loop or wait. Under node --inspect there is no such limit, so you can pause it there.\\n')
  process.kill(process.pid, 'SIGKILL')
}, everyMs)
`

let last: string | undefined

/** Must be called with the real timers. Neither the thread nor the pulse keeps the program alive. */
export function watchLoops(patienceMs: number = PATIENCE_MS): void {
  // Node's permission model may forbid threads. Only this diagnosis needs one.
  if (process.permission?.has('worker') === false) return
  const everyMs = patienceMs / CHECKS
  new Worker(THREAD, { eval: true, execArgv: [], workerData: { state, name, everyMs, checks: CHECKS } }).unref()
  tellCalls((host) => {
    if (host === last) return
    last = host
    state[2] = host === undefined ? 0 : encoder.encodeInto(host, name).written
  })
  const pulse = (): void => {
    state[0] = ((state[0] as number) + 1) | 0
    state[1] = inspector.url() === undefined ? 0 : 1
  }
  // A breakpoint may come before the first interval ends.
  pulse()
  setInterval(pulse, everyMs / 2).unref()
}
