/** PGlite: Postgres with a single session, which runs each message at once and in no virtual time. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { ServerConfig } from '../config.ts'
import { installBundles, PREFIX } from './bundles.ts'
import { SqlError } from './errors.ts'
import { packImage, SEGMENT_MIB, unpackImage } from './image.ts'
import { Native } from './native.ts'
import type { EmscriptenOptions, PGlite, PGlitePackage } from './pglite.ts'
import {
  CLIENT,
  decodeReplies,
  encode,
  errorIn,
  int32,
  type Message,
  messageOf,
  queryMessage,
  REQUEST,
  SERVER,
  UNTYPED,
  valuesAt,
} from './wire.ts'
import type { WriteAheadLog } from './write-ahead-log.ts'

/** A short log keeps the image small. A recycled segment would be overwritten before it is saved. */
const SETTINGS = ['shared_buffers=2MB', 'min_wal_size=2MB', 'max_wal_size=2MB', 'wal_recycle=off']

interface Clock {
  /** What Postgres reads in place of the host's time. */
  fixedMs: number | undefined
}

export class Engine {
  readonly pglite: PGlite
  readonly native: Native
  readonly log: WriteAheadLog | undefined
  /** What Postgres sends after a login. */
  readonly startupReplies: readonly Message[]
  /** The channel and payload of each committed notification, as on the wire. Bound: emptied after each message. */
  readonly notifications: Buffer[] = []
  readonly #root: string
  readonly #clock: Clock

  static async start(config: ServerConfig, log?: WriteAheadLog): Promise<Engine> {
    const { PGlite, MemoryFS } = await load<PGlitePackage>(join(config.directory, 'dist/index.js'))
    const root = PGlite.paths.PGDATA
    const clock: Clock = { fixedMs: undefined }

    class Storage extends MemoryFS {
      override init(pglite: PGlite, options: EmscriptenOptions): Promise<unknown> {
        return super.init(pglite, withClock(options, clock))
      }

      override async initialSyncFs(): Promise<void> {
        if (config.image !== undefined) unpackImage(this.pg.Module.FS, root, readFileSync(config.image))
        log?.restore(this.pg.Module.FS, root)
      }
    }

    const extensions: Record<string, unknown> = {}
    for (const [name, path] of Object.entries(config.extensions))
      extensions[name] = (await load<typeof extensions>(path))[name]
    const pglite = new PGlite({
      fs: new Storage(),
      extensions,
      initDbStartParams: [
        `--wal-segsize=${SEGMENT_MIB}`,
        ...[...SETTINGS, 'timezone=UTC', 'log_timezone=UTC'].flatMap((setting) => ['--set', setting]),
      ],
      startParams: [...withoutSearchPath(PGlite.defaultStartParams), ...SETTINGS.flatMap((setting) => ['-c', setting])],
    })
    await pglite.waitReady
    installBundles(pglite.Module.FS, config.directory)
    log?.keepControlFile(pglite.Module.FS, root)
    return new Engine(pglite, root, clock, log)
  }

  private constructor(pglite: PGlite, root: string, clock: Clock, log: WriteAheadLog | undefined) {
    this.pglite = pglite
    this.log = log
    this.#root = root
    this.#clock = clock
    this.native = new Native(pglite.Module)
    this.startupReplies = this.execute(messageOf(UNTYPED, int32(REQUEST.startup), 'user\0postgres\0\0'))
    pglite.onNotification((channel, payload) => this.notifications.push(Buffer.from(`${channel}\0${payload}\0`)))
  }

  /** Returns the replies, without notifications. Postgres takes `atMs` for the present time. */
  execute(message: Message, atMs?: number): Message[] {
    const chunks: Buffer[] = []
    this.#clock.fixedMs = atMs
    void this.pglite.execProtocolRawStream(encode([message]), {
      syncToFs: false,
      onRawData: (bytes) => chunks.push(Buffer.from(bytes)),
    })
    this.#clock.fixedMs = undefined
    this.native.throwIfCrashed()
    const replies = decodeReplies(Buffer.concat(chunks))
    for (const { type, body } of replies) if (type === SERVER.notification) this.notifications.push(body.subarray(4))
    return replies.filter(({ type }) => type !== SERVER.notification)
  }

  /** Returns the first column of each row, or throws an {@link SqlError}. */
  query(sql: string): string[] {
    const replies = this.execute(queryMessage(sql))
    const error = errorIn(replies)
    if (error !== undefined) throw new SqlError(error)
    return replies.filter(({ type }) => type === SERVER.row).map(({ body }) => String(valuesAt(body)[0]))
  }

  rollBack(): void {
    // Sync alone would commit an implicit transaction. But after an error, Postgres ignores everything up to a Sync.
    this.execute(queryMessage('ROLLBACK'))
    this.execute(messageOf(CLIENT.sync))
    this.execute(queryMessage('ROLLBACK'))
  }

  hasExtension(name: string): boolean {
    return this.pglite.Module.FS.readdir(`${PREFIX}/share/postgresql/extension`).includes(`${name}.control`)
  }

  /** Returns the image. After a clean shutdown it needs no recovery, which would empty its unlogged tables. */
  async shutDown(): Promise<Buffer> {
    const files = this.pglite.Module.FS
    await this.pglite.close()
    return packImage(files, this.#root)
  }
}

function load<Exports>(path: string): Promise<Exports> {
  return import(pathToFileURL(path).href) as Promise<Exports>
}

function withClock(options: EmscriptenOptions, clock: Clock): EmscriptenOptions {
  return {
    ...options,
    instantiateWasm(imports, done) {
      // PGlite loops for ever once one of Postgres's timeouts expires, so it gets no timers.
      imports.env._setitimer_js = () => 0
      imports.env.emscripten_date_now = () => clock.fixedMs ?? Date.now()
      return options.instantiateWasm(imports, done)
    },
  }
}

/** PGlite's path would override that of a server, which starts with `"$user"`. */
function withoutSearchPath(args: readonly string[]): readonly string[] {
  return args.filter((arg, index) => ![arg, args[index + 1]].includes('search_path=public'))
}
