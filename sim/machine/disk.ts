/**
 * The disk of one machine: it outlives the processes, and begins empty in each simulation. What a process has written is kept when that
 * process crashes. When the machine loses its power, it keeps for sure only what was synced:
 *
 * - The contents of a file since it was synced last are lost wholly, in part or not at all: see file.ts.
 * - The names in a directory since that was synced last, those of new, renamed and deleted files, are as they were at some moment since
 *   then. So what was done last is lost first. A rename is never done by half.
 *
 * To sync a file keeps its contents, not its name, as fsync(2) warns. Real file systems often keep more than that.
 */
import type { Random } from '../../src/protocol/tools/random.ts'
import type { Faults } from '../kernel/faults.ts'
import type { Loss } from '../kernel/journal.ts'
import type { Scheduler } from '../kernel/scheduler.ts'
import { latencyOf, uniformMs } from '../kernel/latency.ts'
import { pickFrom } from './file.ts'
import { DiskDirectory, type DiskEntry, DiskFile, DiskLink, pathIn, type Place, tracedPathIn } from './inodes.ts'

/** What the system refuses, by the code of its error. */
export type DiskErrorCode = 'EEXIST' | 'EINVAL' | 'EISDIR' | 'ELOOP' | 'ENAMETOOLONG' | 'ENOENT' | 'ENOSPC' | 'ENOTDIR' | 'ENOTEMPTY' | 'EPERM'

export class DiskError extends Error {
  readonly code: DiskErrorCode

  constructor(code: DiskErrorCode) {
    super(code)
    this.code = code
  }
}

/** The names on the way from the top of the disk; none for the top itself. The first may be a key of {@link Disk.mounts} instead. */
export type DiskPath = readonly string[]

/** A name in a directory that leads elsewhere than before, or nowhere. */
interface Renamed extends Place {
  readonly before: DiskEntry | undefined
}

/** Names that change together or not at all. */
interface NameChange extends Loss {
  readonly number: number
  readonly names: readonly Renamed[]
}

/** Of more, the oldest count as synced. */
const MOST_NAME_CHANGES = 1000

/** The least that a file system sets aside for a file. */
const BLOCK_BYTES = 4096

/** What a call takes that only reaches the system's memory, and what a sync takes on an SSD: sometimes ten times as long as usual. */
const CALL_MS = [0.01, 0.1] as const
const SYNC = latencyOf({ distribution: 'log-normal', leastMs: 0.1, medianMs: 1, sigma: 1 })

interface DiskWorld {
  readonly name: string
  readonly scheduler: Scheduler
  readonly faults: Faults
  readonly random: Random
  readonly wallClock: () => number
  /** Is told in words what was changed or synced, with the bytes that were written. */
  readonly changed: (words: string, bytes?: Uint8Array) => void
}

export class Disk {
  readonly top: DiskDirectory
  /** The trees beside the top, by a root such as `/`, which no file can have as its name. Bound: the drives that processes name. */
  readonly mounts: Map<string, DiskDirectory> = new Map()
  readonly #world: DiskWorld
  #inodes = 0
  /** How many changes there were so far: each has its number. */
  #changes = 0
  /** Changes of names that are not synced, the oldest first. Bound: {@link MOST_NAME_CHANGES}. */
  #names: NameChange[] = []
  #fullUntilMs = 0
  #slowUntilMs = 0
  #slowerByMs = 0
  /** When the last sync ends for which a process stands still. */
  #awaitedUntilMs = 0
  #touched = ''

  constructor(world: DiskWorld) {
    this.#world = world
    this.top = new DiskDirectory(this.#inodes++, 0o755, world.wallClock())
  }

  /** The number of the last change. A sync that begins now covers all up to it, and none that comes later. */
  get lastChange(): number {
    return this.#changes
  }

  /** The path of what was changed or synced last. */
  get touched(): string {
    return this.#touched
  }

  /** For this time there is no room for more. */
  fill(forMs: number): void {
    this.#fullUntilMs = this.#world.scheduler.nowMs + forMs
  }

  /** For this time each sync takes so much longer. */
  slow(forMs: number, byMs: number): void {
    this.#slowUntilMs = this.#world.scheduler.nowMs + forMs
    this.#slowerByMs = byMs
  }

  /**
   * How long a call takes that lets others go on meanwhile, and whether it is done at its beginning or at its end. A sync is done at its end:
   * until then nothing is sure.
   */
  drawCall(isSync: boolean): { readonly tookMs: number; readonly isDoneFirst: boolean } {
    const { random, faults, scheduler: { nowMs } } = this.#world
    const [first, second] = [random.uint32(), random.uint32()]
    if (!isSync) return { tookMs: uniformMs(CALL_MS[0], CALL_MS[1] - CALL_MS[0], first), isDoneFirst: (second & 1) === 0 }
    if (this.#isSlow) faults.note('slow-disk', nowMs)
    return { tookMs: (SYNC.drawn?.(first, second) ?? 0) + (this.#isSlow ? this.#slowerByMs : 0), isDoneFirst: false }
  }

  /** Until when a process stands still that makes a sync and lets nothing else go on meanwhile. One sync comes after the other. */
  standstillMs(): number {
    const { faults, name, scheduler: { nowMs } } = this.#world
    if (!this.#isSlow) return nowMs
    this.#awaitedUntilMs = Math.max(this.#awaitedUntilMs, nowMs) + this.#slowerByMs
    faults.note('slow-disk', nowMs, name, this.#awaitedUntilMs)
    return this.#awaitedUntilMs
  }

  /** Throws `ENOENT` if there is nothing, and `ENOTDIR` if the way leads through a file. */
  find(path: DiskPath): DiskEntry {
    let found: DiskEntry = this.top
    for (const name of path) found = this.mounts.get(name) ?? entryOf(found, name) ?? refuse('ENOENT')
    return found
  }

  /** The file or directory there; a new file if there is none. Throws `EEXIST` if it has to be new and is not. */
  create(path: DiskPath, mode: number, isNew: boolean): DiskEntry {
    const { directory, name } = this.#place(path)
    const present = directory.get(name)
    if (present !== undefined) return isNew ? refuse('EEXIST') : present
    const file = new DiskFile(this.#inodes++, mode, this.#world.wallClock())
    this.#rename('create', [{ directory, name, to: file }])
    return file
  }

  makeDirectory(path: DiskPath, mode: number): void {
    const { directory, name } = this.#freePlace(path)
    // Unlike an empty file, it takes a block.
    if (this.isFull) this.#refuseMore()
    this.#rename('create', [{ directory, name, to: new DiskDirectory(this.#inodes++, mode, this.#world.wallClock()) }])
  }

  link(from: DiskPath, to: DiskPath): void {
    const [linked, place] = [this.find(from), this.#freePlace(to)]
    if (linked instanceof DiskDirectory) refuse('EPERM')
    this.#rename('create', [{ ...place, to: linked }])
  }

  symlink(target: string, path: DiskPath): void {
    this.#rename('create', [{ ...this.#freePlace(path), to: new DiskLink(this.#inodes++, target, this.#world.wallClock()) }])
  }

  unlink(path: DiskPath): void {
    if (this.find(path) instanceof DiskDirectory) refuse('EISDIR')
    this.#rename('delete', [{ ...this.#place(path), to: undefined }])
  }

  removeDirectory(path: DiskPath): void {
    const found = this.find(path)
    if (!(found instanceof DiskDirectory)) refuse('ENOTDIR')
    if (found.names().length > 0) refuse('ENOTEMPTY')
    if (found === this.top) refuse('EINVAL')
    this.#rename('delete', [{ ...this.#place(path), to: undefined }])
  }

  rename(from: DiskPath, to: DiskPath): void {
    if (this.#isTop(from) || this.#isTop(to)) refuse('EINVAL')
    const [old, place] = [this.#place(from), this.#place(to)]
    const moved = this.find(from)
    const replaced = place.directory.get(place.name)
    if (replaced === moved) return
    if (to.every((name, index) => from[index] === name)) refuse('ENOTEMPTY')
    if (moved instanceof DiskDirectory) {
      if (from.every((name, index) => to[index] === name)) refuse('EINVAL')
      if (replaced !== undefined && !(replaced instanceof DiskDirectory)) refuse('ENOTDIR')
      if (replaced !== undefined && replaced.names().length > 0) refuse('ENOTEMPTY')
    } else if (replaced instanceof DiskDirectory) refuse('EISDIR')
    this.#rename('rename', [{ ...old, to: undefined }, { ...place, to: moved }])
  }

  /**
   * Writes as much as there is room for, and returns how many bytes that were. Throws `ENOSPC` if there is none: a full disk still has
   * room in the last block of a file.
   */
  write(file: DiskFile, position: number, bytes: Uint8Array): number {
    const { contents } = file
    const room = this.isFull ? BLOCK_BYTES * Math.ceil(contents.bytes.length / BLOCK_BYTES) - position : Infinity
    if (room <= 0 && bytes.length > 0) this.#refuseMore()
    const written = bytes.subarray(0, Math.max(0, room))
    contents.write(position, written, ++this.#changes)
    this.#written(file)
    this.#world.changed(`writes to ${file.tracedPath} from byte ${position} on`, written)
    return written.length
  }

  resize(file: DiskFile, size: number): void {
    file.contents.resize(size, ++this.#changes)
    this.#written(file)
    this.#world.changed(`resizes ${file.tracedPath} to ${size}`)
  }

  /** All changes of it up to this one are on the disk from now on. */
  sync(synced: DiskEntry, upTo: number): void {
    this.#touched = synced.path
    this.#world.changed(`syncs ${synced.tracedPath}`)
    if (synced instanceof DiskFile) return synced.contents.synced(upTo)
    const directories = new Set<DiskEntry>([synced])
    // Backwards: what has moved here from elsewhere takes with it what was done there before.
    this.#names = this.#names.toReversed().filter(({ number, names }) => {
      const isSynced = number <= upTo && names.some(({ directory }) => directories.has(directory))
      if (isSynced) for (const { directory } of names) directories.add(directory)
      return !isSynced
    }).reverse()
  }

  /** The power is cut, and no process runs any more. Returns what is lost with it, in the order in which it was done. */
  losePower(): readonly Loss[] {
    const lost: Loss[] = [...this.#loseNames()]
    const left: DiskEntry[] = [this.top, ...this.mounts.values()]
    for (const entry of left) {
      if (entry instanceof DiskDirectory) {
        left.push(...entry.entries.values())
        continue
      }
      if (entry instanceof DiskLink || entry.lower !== undefined) continue
      const before = entry.contents.bytes
      entry.contents.losePower(this.#world.random)
      const what = lostFrom(entry.path, before, entry.contents.bytes)
      if (what !== undefined) lost.push({ atMs: entry.writtenAtMs, what, unsynced: entry.path })
    }
    const known = new Set<string>()
    return lost.sort((one, other) => one.atMs - other.atMs).filter(({ what }) => !known.has(what) && known.add(what)).map(({ atMs, what, unsynced }) => ({ atMs, what, unsynced }))
  }

  #loseNames(): readonly Loss[] {
    const { random } = this.#world
    /** By directory, the changes of its names. */
    const changes = new Map<DiskDirectory, number[]>()
    for (const { number, names } of this.#names) for (const { directory } of names) changes.getOrInsertComputed(directory, () => []).push(number)
    /** By directory, the first change that is lost, and with it all later ones. */
    const lostFrom = new Map<DiskDirectory, number>()
    for (const [directory, numbers] of changes) lostFrom.set(directory, numbers[pickFrom(random)(numbers.length + 1)] ?? Infinity)
    const lost = this.#names.filter(({ number, names }) => {
      const isLost = names.some(({ directory }) => number >= (lostFrom.get(directory) ?? Infinity))
      if (isLost) for (const { directory } of names) lostFrom.set(directory, Math.min(number, lostFrom.get(directory) ?? Infinity))
      return isLost
    })
    for (const { names } of lost.toReversed()) for (const { directory, name, before } of names.toReversed()) directory.set(name, before)
    this.#names = []
    return lost
  }

  #isTop(path: DiskPath): boolean {
    return path.every((name) => this.mounts.has(name))
  }

  /** Throws `EEXIST` if the name is taken. */
  #freePlace(path: DiskPath): Place {
    if (this.#isTop(path)) refuse('EEXIST')
    const place = this.#place(path)
    return place.directory.get(place.name) === undefined ? place : refuse('EEXIST')
  }

  /** Where a name is, or could be. */
  #place(path: DiskPath): Place {
    const directory = this.find(path.slice(0, -1))
    const name = path.at(-1)
    if (!(directory instanceof DiskDirectory)) return refuseBelow(directory)
    return name === undefined || this.#isTop(path) ? refuse('EISDIR') : { directory, name }
  }

  /** These names lead elsewhere from now on, all together. */
  #rename(how: 'create' | 'delete' | 'rename', changed: readonly (Place & { readonly to: DiskEntry | undefined })[]): void {
    const paths = changed.map(pathIn)
    const way = paths.join(' to ')
    this.#world.changed(`${how}s ${changed.map(tracedPathIn).join(' to ')}`)
    const names = changed.map(({ directory, name, to }) => {
      const before = directory.get(name)
      directory.set(name, to)
      this.#modified(directory)
      return { directory, name, before }
    })
    this.#touched = paths.at(-1) ?? ''
    const { directory } = changed.at(-1) as Place
    this.#names.push({ number: ++this.#changes, names, atMs: this.#world.scheduler.nowMs, what: `${how} ${way}`, unsynced: directory.path })
    if (this.#names.length > MOST_NAME_CHANGES) this.#names.shift()
  }

  #written(file: DiskFile): void {
    this.#touched = file.path
    file.writtenAtMs = this.#world.scheduler.nowMs
    this.#modified(file)
  }

  #modified(changed: DiskEntry): void {
    changed.isPristine = false
    changed.modifiedMs = changed.changedMs = this.#world.wallClock()
  }

  get isFull(): boolean {
    return this.#world.scheduler.nowMs < this.#fullUntilMs
  }

  get #isSlow(): boolean {
    return this.#world.scheduler.nowMs < this.#slowUntilMs
  }

  #refuseMore(): never {
    this.#world.faults.note('full-disk', this.#world.scheduler.nowMs)
    return refuse('ENOSPC')
  }
}

/** What was done to a file, if it now has less of that than before. */
function lostFrom(path: string, before: Uint8Array, left: Uint8Array): string | undefined {
  const from = before.findIndex((byte, index) => left[index] !== byte)
  if (from === -1) return left.length === before.length ? undefined : `truncate ${path} to ${before.length} bytes`
  return from === left.length ? `write the last ${before.length - from} bytes of ${path}` : `write to ${path} from byte ${from} on`
}

function entryOf(directory: DiskEntry, name: string): DiskEntry | undefined {
  return directory instanceof DiskDirectory ? directory.get(name) : refuseBelow(directory)
}

/** Callers resolve symbolic links, so one that is still on the way is part of a loop. */
function refuseBelow(entry: DiskFile | DiskLink): never {
  return refuse(entry instanceof DiskLink ? 'ELOOP' : 'ENOTDIR')
}

function refuse(code: DiskErrorCode): never {
  throw new DiskError(code)
}
