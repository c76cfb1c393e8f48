/** A console that keeps what is written, worlds that were never played, and the built program for those who need a real one. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import type { Console } from '../../../src/cli/command.ts'
import { SIMULATOR } from '../../../sim/cli/program.ts'
import { runProgram } from '../../../src/cli/program.ts'
import type { Examined } from '../../../sim/cli/worlds.ts'
import type { Job } from '../../../sim/search/scenarios.ts'
import type { FailureKind } from '../../../sim/play/report.ts'
import { assertFreshBuild } from '../../fresh-build.ts'
import { ROOT } from '../../repository.ts'

/** A built module, as worker threads and other processes load JavaScript alone. */
export function built(path: string): URL {
  assertFreshBuild({ testPrograms: path.startsWith('test/') })
  return pathToFileURL(join(ROOT, 'dist', path))
}

/** Runs the program as users do. */
export function program(line: string): Promise<{ readonly code: unknown; readonly output: string; readonly errors: string }> {
  return new Promise((resolve) => {
    execFile(process.execPath, [fileURLToPath(built('sim/cli/main.js')), ...line.split(' ')], (error, output, errors) => resolve({ code: error?.code ?? 0, output, errors }))
  })
}

export interface FakeConsole extends Console {
  readonly written: { output: string; errors: string }
  readonly interrupter: AbortController
}

/** Each look at the clock finds it so much later. */
export function fakeConsole(stepMs = 1): FakeConsole {
  const written = { output: '', errors: '' }
  const interrupter = new AbortController()
  let nowMs = 0
  return {
    written,
    interrupter,
    output: { write: (text) => (written.output += text) },
    errors: { write: (text) => (written.errors += text) },
    program: 'npx rollcall-sim',
    now: () => (nowMs += stepMs),
    interruption: () => interrupter.signal,
  }
}

/** What the program says to a command line without quotes, or to its words, in a terminal of this width. */
export async function said(line: string | readonly string[], columns = 80): Promise<FakeConsole['written'] & { readonly status: string }> {
  const console = fakeConsole()
  const { output, errors } = console
  const words = typeof line === 'string' ? line.split(' ').filter((word) => word !== '') : line
  const status = await runProgram(SIMULATOR, words, { ...console, output: { ...output, columns }, errors: { ...errors, columns } })
  return { status, ...console.written }
}

export function world(job: Job, given: Partial<Examined> = {}): Examined {
  return { ...job, outcome: { ok: true }, faults: {}, ratio: 0.5, outcomeHash: 'same', traceHash: `hash of ${job.seed}`, members: 3, virtualMs: 1000, ...given }
}

export function failed(job: Job, kind: FailureKind = 'safety'): Examined {
  return world(job, { outcome: { ok: false, kind, checker: 'planted', message: 'planted', atMs: 5 }, ratio: undefined })
}
