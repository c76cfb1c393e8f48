/** Runs the built demo as users do, in a process of its own, to its end. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { ROOT } from '../../repository.ts'

/** More than a demo takes on a very busy machine; later it is killed, and has no exit code. */
export const LONGEST_MS = 120_000

export interface Run {
  /** Undefined where a signal ended it. */
  readonly exitCode: number | undefined
  readonly output: string
  readonly errors: string
}

/** A demo is six processes that start nearly at once: of too many demos none would keep its times. */
const AT_ONCE = 2

let running = 0
/** Those that wait for their turn. */
const waiting: (() => void)[] = []

export interface DemoOptions {
  /** The scene that is to go wrong. */
  readonly sabotage?: string
  /** Such as `kill=500`, for a scene that is not to have much time. */
  readonly limitsMs?: string
  /** How long each service takes to load, as on a slow machine. */
  readonly loadMs?: number
}

export async function runDemo({ sabotage = '', limitsMs = '', loadMs }: DemoOptions = {}): Promise<Run> {
  if (running < AT_ONCE) running++
  else await new Promise<void>((resolve) => waiting.push(resolve))
  try {
    return await runNow({ ROLLCALL_DEMO_SABOTAGE: sabotage, ROLLCALL_DEMO_LIMITS_MS: limitsMs, ...(loadMs !== undefined && slowLoad(loadMs)) })
  } finally {
    const next = waiting.shift()
    if (next === undefined) running--
    else next()
  }
}

function slowLoad(ms: number): Readonly<Record<string, string>> {
  const code = `if (process.send) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ${ms})`
  return { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(code)}` }
}

function runNow(env: Readonly<Record<string, string>>): Promise<Run> {
  const demo = join(ROOT, 'dist/examples/demo.js')
  return new Promise((resolve) => {
    const options = { env: { ...process.env, ...env }, timeout: LONGEST_MS, killSignal: 'SIGKILL' } as const
    execFile(process.execPath, [demo], options, (error, output, errors) => {
      const exitCode = error === null ? 0 : typeof error.code === 'number' ? error.code : undefined
      resolve({ exitCode, output, errors })
    })
  })
}

/** The processes that the demo names after a failure. */
export function pidsIn(output: string): readonly number[] {
  return [...output.matchAll(/\b[a-z]+=(\d+)/g)].map((match) => Number(match[1]))
}

export function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}
