/** The files of prepared databases, which parallel test processes share. Each holds an image, followed by its digest. */
import { createHash, randomUUID } from 'node:crypto'
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SimulationError } from '../../kernel/errors.ts'

const DIGEST_BYTES = 32
/** The bound of a directory: this many files, and those that a running test may still need. */
const KEPT_FILES = 8
const IN_USE_MS = 86_400_000

const digestOf = (data: string | Uint8Array): Buffer => createHash('sha256').update(data).digest()

export class ImageCache {
  readonly #inProject: string
  /** For a read-only project. */
  readonly #temporary: string

  constructor(nodeModules: string, temporary: string = tmpdir()) {
    this.#inProject = join(nodeModules, '.cache/rollcall/postgres')
    this.#temporary = join(temporary, `rollcall-postgres-${process.getuid?.() ?? 'user'}`)
  }

  /** The path of an intact file with the image. `key` is all that the result of `create` depends on. */
  async get(key: readonly string[], create: () => Promise<Uint8Array>): Promise<string> {
    const name = digestOf(JSON.stringify(key)).toString('hex')
    const found = this.#directories()
      .map((directory) => join(directory, name))
      .find(isIntact)
    if (found === undefined) return this.#store(name, await create())
    ifPossible(() => fs.utimesSync(found, new Date(), new Date()))
    return found
  }

  /** The same for an image whose inputs are unknown. */
  add(image: Uint8Array): Promise<string> {
    return this.get([digestOf(image).toString('hex')], async () => image)
  }

  #directories(): readonly string[] {
    const owner = ifPossible(() => fs.lstatSync(this.#temporary).uid)
    const isForeign = owner !== undefined && owner !== (process.getuid?.() ?? owner)
    return isForeign ? [this.#inProject] : [this.#inProject, this.#temporary]
  }

  #store(name: string, image: Uint8Array): string {
    let cause: unknown
    for (const directory of this.#directories()) {
      const [path, draft] = [join(directory, name), join(directory, randomUUID())]
      try {
        fs.mkdirSync(directory, { recursive: true, mode: directory === this.#temporary ? 0o700 : 0o777 })
        fs.writeFileSync(draft, Buffer.concat([image, digestOf(image)]))
        fs.renameSync(draft, path)
        ifPossible(() => prune(directory))
        return path
      } catch (error) {
        cause = error
        ifPossible(() => fs.unlinkSync(draft))
      }
    }
    throw new SimulationError(
      'SIMULATION_START',
      `postgres() can save its database neither in ${this.#inProject} nor in ${this.#temporary}. Set TMPDIR to a writable directory.`,
      { cause },
    )
  }
}

function isIntact(path: string): boolean {
  const bytes = ifPossible(() => fs.readFileSync(path))
  return bytes !== undefined && digestOf(bytes.subarray(0, -DIGEST_BYTES)).equals(bytes.subarray(-DIGEST_BYTES))
}

function prune(directory: string): void {
  const paths = fs.readdirSync(directory).map((name) => join(directory, name))
  const files = paths.map((path) => ({ path, ageMs: Date.now() - fs.statSync(path).mtimeMs }))
  for (const { path, ageMs } of files.toSorted((one, other) => one.ageMs - other.ageMs).slice(KEPT_FILES)) {
    if (ageMs > IN_USE_MS) fs.unlinkSync(path)
  }
}

/** A file may be missing or read-only, and other processes change the directory too. */
function ifPossible<Result>(work: () => Result): Result | undefined {
  try {
    return work()
  } catch {
    return undefined
  }
}
