/** The files, directories and symbolic links of a disk. Those that a machine has from the start are read only when they are needed. */
import { FileContents } from './file.ts'

/** Where processes find the top, below the top of all. */
export const DISK_FOLDER = 'data'

export type DiskEntry = DiskFile | DiskDirectory | DiskLink

export interface Place {
  readonly directory: DiskDirectory
  readonly name: string
}

/** The read-only file that gives a file its initial contents. */
export interface LowerFile {
  readonly size: number
  read(): Uint8Array
}

/** The read-only directory that shows through a directory. */
export interface LowerDirectory {
  /** Replaces the path in messages. */
  readonly label: string | undefined
  names(): readonly string[]
  load(name: string): DiskEntry | undefined
}

/** Times are those of the machine's wall clock. */
class Inode {
  readonly number: number
  readonly createdMs: number
  /** When its contents were changed last, and when anything of it was. */
  modifiedMs: number
  changedMs: number
  readMs: number
  /** Its permissions. Everything is permitted all the same. */
  mode: number
  /** The last one, if it is deleted; undefined for the top. */
  place: Place | undefined
  /** How many names it has. */
  links = 0
  /** Whether it comes from a lower directory, and no process has changed it. */
  isPristine = false

  constructor(number: number, mode: number, nowMs: number) {
    this.number = number
    this.mode = mode
    this.createdMs = this.modifiedMs = this.changedMs = this.readMs = nowMs
  }

  /** As processes call it. */
  get path(): string {
    return this.place === undefined ? `/${DISK_FOLDER}` : pathIn(this.place)
  }

  /** Without the lower directories, whose names depend on where the project is checked out. */
  get tracedPath(): string {
    return this.place === undefined ? this.path : tracedPathIn(this.place)
  }
}

export class DiskFile extends Inode {
  /** The virtual time of the last change of its contents. */
  writtenAtMs = 0
  /** Undefined once its contents have been copied. */
  lower: LowerFile | undefined
  #contents: FileContents | undefined

  get contents(): FileContents {
    this.#contents ??= new FileContents(this.lower?.read())
    this.lower = undefined
    return this.#contents
  }

  get size(): number {
    return this.lower?.size ?? this.contents.bytes.length
  }
}

export class DiskLink extends Inode {
  readonly target: string

  constructor(number: number, target: string, nowMs: number) {
    super(number, 0o777, nowMs)
    this.target = target
  }
}

export class DiskDirectory extends Inode {
  /** By name. Bound: what the processes create or look up. */
  readonly entries: Map<string, DiskEntry> = new Map()
  lower: LowerDirectory | undefined
  /** The names for which `lower` no longer counts. Bound: those that the processes change. */
  readonly #overridden = new Set<string>()

  override get path(): string {
    return this.lower?.label ?? super.path
  }

  override get tracedPath(): string {
    return this.lower === undefined ? super.tracedPath : '...'
  }

  overrides(name: string): boolean {
    return this.lower === undefined || this.#overridden.has(name)
  }

  /** In an order that does not depend on which lower entries have been looked up. */
  names(): string[] {
    const own = [...this.entries.keys()].filter((name) => this.overrides(name))
    if (this.lower === undefined) return own
    return [...own, ...this.lower.names().filter((name) => !this.overrides(name))].sort()
  }

  get(name: string): DiskEntry | undefined {
    if (!this.entries.has(name) && !this.overrides(name)) this.#enter(name, this.lower?.load(name))
    return this.entries.get(name)
  }

  /** Without an entry, it removes the name. */
  set(name: string, entry: DiskEntry | undefined): void {
    const before = this.get(name)
    if (before !== undefined) before.links--
    for (const changed of [this, before, entry]) if (changed !== undefined) changed.isPristine = false
    if (this.lower !== undefined) this.#overridden.add(name)
    this.#enter(name, entry)
  }

  #enter(name: string, entry: DiskEntry | undefined): void {
    if (entry === undefined) return void this.entries.delete(name)
    this.entries.set(name, entry)
    entry.place = { directory: this, name }
    entry.links++
  }
}

export function pathIn({ directory, name }: Place): string {
  return `${directory.path}/${name}`
}

export function tracedPathIn({ directory, name }: Place): string {
  return `${directory.tracedPath}/${name}`
}
