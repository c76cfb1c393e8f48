import { Session } from 'node:inspector'
import { setFlagsFromString } from 'node:v8'

/** Counts the different functions that have run in one folder, by V8's precise coverage. */
export class FunctionCounter {
  readonly #session = new Session()
  readonly #folderUrl: string

  constructor(folderUrl: string) {
    this.#folderUrl = folderUrl
    // Optimised code does not count its calls.
    for (const flag of ['--no-opt', '--no-maglev']) setFlagsFromString(flag)
    this.#session.connect()
    this.#session.post('Profiler.enable')
    this.#session.post('Profiler.startPreciseCoverage', { callCount: true })
  }

  /** The names of those that have run since the last call. It walks the heap, which takes milliseconds. */
  take(): readonly string[] {
    let names: readonly string[] = []
    // A session in the same thread replies at once.
    this.#session.post('Profiler.takePreciseCoverage', (error, coverage) => {
      if (error !== null) throw error
      names = coverage.result
        .filter(({ url }) => url.startsWith(this.#folderUrl))
        .flatMap(({ functions }) =>
          functions.filter(({ ranges }) => ranges[0]?.count).map(({ functionName }) => functionName),
        )
    })
    return names
  }
}
