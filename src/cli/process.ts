/** Connects a program to the real process. */
import { STATUSES } from './command.ts'
import { type Program, runProgram } from './program.ts'

function interruption(): AbortSignal {
  const controller = new AbortController()
  process.once('SIGINT', () => controller.abort())
  return controller.signal
}

/** Runs the program with the words of this process, which is called `name`, and sets its exit status. */
export async function runInProcess(program: Program, name: string): Promise<void> {
  // A reader that closes the pipe early, as `head` does, has what it wants.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => process.exit(STATUSES[error.code === 'EPIPE' ? 'passed' : 'crash'].code))
  const status = await runProgram(program, process.argv.slice(2), {
    output: process.stdout,
    errors: process.stderr,
    program: name,
    now: () => performance.now(),
    interruption,
  })
  process.exitCode = STATUSES[status].code
}
