/** Keeps the results of a version on disk. Runs are deterministic, so they hold until the code or its dependencies change. */
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { digest, lockedDependencies } from './store.ts'

export class ResultCache<Result> {
  readonly #folder: string
  /** The results that are being measured. Key: file. */
  readonly #pending = new Map<string, Promise<Result>>()

  /** `root` is the folder of the built version. The results also depend on the files `modules`, and on `settings`. */
  constructor(folder: string, root: string, modules: readonly string[], settings?: unknown) {
    const files = [...modules, ...['src', 'sim'].flatMap((part) => modulesIn(join(root, 'dist', part)))]
    const code = files.map((file) => readFileSync(file, 'utf8'))
    this.#folder = join(folder, digest([code, settings, lockedDependencies(), process.version]))
    mkdirSync(this.#folder, { recursive: true })
  }

  async get(key: unknown, measure: () => Promise<Result>): Promise<Result> {
    const file = join(this.#folder, `${digest(key)}.json`)
    if (existsSync(file)) return JSON.parse(readFileSync(file, 'utf8'))
    const pending = this.#pending.get(file) ?? measure().then((result) => this.#store(file, result))
    this.#pending.set(file, pending)
    return pending
  }

  #store(file: string, result: Result): Result {
    writeFileSync(`${file}.${process.pid}`, JSON.stringify(result))
    renameSync(`${file}.${process.pid}`, file)
    this.#pending.delete(file)
    return result
  }
}

function modulesIn(folder: string): string[] {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => /\.[cm]?js$/.test(name))
  return names.toSorted().map((name) => join(folder, name))
}
