/**
 * What a worker prints and warns of. It travels with the result of its run, so it appears in the order of the runs, and not at all
 * for a run that the search does not use.
 */
import { setImmediate } from 'node:timers/promises'
import { forgetWarnings, isWarningCode, warnOfTest } from '../kernel/warnings.ts'
import { takeWarnings, warnOnce } from '../service/guard/warn.ts'

/** For each run. */
const MAX_OUTPUT_BYTES = 4 * 2 ** 20
const MAX_WARNINGS = 100

const TRUNCATED = 'The rest of the output of this run was dropped. To see all of it, pass workers: 1.\n'

const STREAMS = ['stdout', 'stderr'] as const

/** Node gives each of these once in a thread. */
const GIVEN_ONCE = ['DeprecationWarning', 'ExperimentalWarning']

interface Chunk {
  readonly stream: (typeof STREAMS)[number]
  readonly data: Uint8Array
}

interface Warning {
  readonly message: string
  readonly type: string
  readonly code: string | undefined
  readonly detail: string | undefined
  /** Set if the simulator warns once of this API. */
  readonly api?: string | undefined
}

/** Plain data, since it crosses between threads. */
export interface RunOutput {
  readonly chunks: readonly Chunk[]
  readonly warnings: readonly Warning[]
}

/** Takes over the standard streams and the warnings of a worker thread. */
export class OutputRecorder {
  #chunks: Chunk[] = []
  #warnings: Warning[] = []
  #bytes = 0

  constructor() {
    for (const stream of STREAMS) {
      // A worker's own streams call back in real time, which would make runs differ from those of the main thread.
      const write = (chunk: string | Uint8Array, encoding: BufferEncoding, done: () => void): void => {
        this.#record(stream, chunk, encoding)
        done()
      }
      Object.assign(process[stream], { _write: write, _writev: undefined })
    }
    process.removeAllListeners('warning')
    process.on('warning', ({ message, name, code, detail }: NodeJS.ErrnoException & { detail?: string }) => {
      if (this.#warnings.length < MAX_WARNINGS) this.#warnings.push({ message, type: name, code, detail })
    })
  }

  /** All since the last call. */
  async take(): Promise<RunOutput> {
    // Node delivers a warning in a later tick.
    await setImmediate()
    const apis = takeWarnings()
    forgetWarnings()
    const warnings = this.#warnings.map((warning) => ({ ...warning, api: apis.get(warning.message) }))
    const output = { chunks: this.#chunks, warnings }
    this.#chunks = []
    this.#warnings = []
    this.#bytes = 0
    return output
  }

  #record(stream: Chunk['stream'], chunk: string | Uint8Array, encoding: BufferEncoding): void {
    if (this.#bytes > MAX_OUTPUT_BYTES || chunk.length === 0) return
    // A copy, since a buffer would bring its whole pool along.
    const data = new Uint8Array(typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk)
    this.#bytes += data.length
    this.#chunks.push({ stream, data })
    if (this.#bytes > MAX_OUTPUT_BYTES)
      this.#chunks.push({ stream: 'stderr', data: new TextEncoder().encode(TRUNCATED) })
  }
}

/** Emits the output of all workers of a search in this thread. */
export class OutputEmitter {
  /** Bound: the deprecated and experimental APIs in use. */
  readonly #given = new Set<string>()

  emit({ chunks, warnings }: RunOutput): void {
    for (const { stream, data } of chunks) process[stream].write(Buffer.from(data))
    for (const { message, api, ...options } of warnings) {
      if (api !== undefined) warnOnce(api, message)
      else if (isWarningCode(options.code)) warnOfTest(message, options.code)
      else if (!this.#given.has(message)) process.emitWarning(message, options)
      if (GIVEN_ONCE.includes(options.type)) this.#given.add(message)
    }
  }
}
