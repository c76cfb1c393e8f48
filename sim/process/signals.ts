/** The signals of a simulated machine, which are those of Linux on every platform. */

/** In the order of their numbers, from 1. */
export const SIGNALS: readonly string[] = [
  'SIGHUP',
  'SIGINT',
  'SIGQUIT',
  'SIGILL',
  'SIGTRAP',
  'SIGABRT',
  'SIGBUS',
  'SIGFPE',
  'SIGKILL',
  'SIGUSR1',
  'SIGSEGV',
  'SIGUSR2',
  'SIGPIPE',
  'SIGALRM',
  'SIGTERM',
  'SIGSTKFLT',
  'SIGCHLD',
  'SIGCONT',
  'SIGSTOP',
  'SIGTSTP',
  'SIGTTIN',
  'SIGTTOU',
  'SIGURG',
  'SIGXCPU',
  'SIGXFSZ',
  'SIGVTALRM',
  'SIGPROF',
  'SIGWINCH',
  'SIGIO',
  'SIGPWR',
  'SIGSYS',
]

/** As in `os.constants.signals`, which has two aliases. */
export const SIGNAL_NUMBERS: Readonly<Record<string, number>> = Object.freeze({
  ...Object.fromEntries(SIGNALS.map((name, index) => [name, index + 1])),
  SIGIOT: 6,
  SIGPOLL: 29,
})

/** Node itself ignores SIGPIPE and SIGXFSZ, and takes SIGUSR1 for its debugger. */
const IGNORED: ReadonlySet<string> = new Set([
  'SIGCHLD',
  'SIGCONT',
  'SIGURG',
  'SIGWINCH',
  'SIGPIPE',
  'SIGXFSZ',
  'SIGUSR1',
])
const STOPPING: ReadonlySet<string> = new Set(['SIGSTOP', 'SIGTSTP', 'SIGTTIN', 'SIGTTOU'])

/** The usual requests to stop. Others, such as SIGHUP for a reload, stop only the process that they kill. */
export const STOP_SIGNALS: ReadonlySet<string> = new Set(['SIGTERM', 'SIGINT', 'SIGQUIT', 'SIGKILL'])

/** What the signal does to a Node process that has no listener for it. */
export function defaultAction(signal: string): 'ignore' | 'stop' | 'terminate' {
  if (IGNORED.has(signal)) return 'ignore'
  return STOPPING.has(signal) ? 'stop' : 'terminate'
}

export function isUncatchable(signal: unknown): boolean {
  return signal === 'SIGKILL' || signal === 'SIGSTOP'
}
