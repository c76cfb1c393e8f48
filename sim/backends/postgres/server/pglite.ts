/** The parts of PGlite 0.6 that the server uses. The package belongs to the user's project, so its own types are not at hand. */

export type Queries = Readonly<
  Record<'query' | 'sql' | 'exec' | 'transaction', (...args: unknown[]) => Promise<unknown>>
>

export interface PGlite extends Queries {
  readonly Module: WasmModule
  readonly waitReady: Promise<void>
  /** It runs the message before it returns. */
  execProtocolRawStream(
    message: Uint8Array,
    options: { syncToFs: boolean; onRawData(bytes: Uint8Array): void },
  ): Promise<void>
  isInTransaction(): boolean
  onNotification(listener: (channel: string, payload: string) => void): void
  close(): Promise<void>
}

export interface PGlitePackage {
  readonly PGlite: {
    new (options: object): PGlite
    readonly defaultStartParams: readonly string[]
    readonly paths: { readonly PGDATA: string }
  }
  readonly MemoryFS: new () => {
    readonly pg: PGlite
    init(pglite: PGlite, options: EmscriptenOptions): Promise<unknown>
    initialSyncFs(): Promise<void>
  }
}

export interface EmscriptenOptions {
  instantiateWasm(imports: { readonly env: WasmImports }, done: unknown): unknown
}

export interface WasmImports {
  _setitimer_js(): number
  emscripten_date_now(): number
}

export interface MemoryFile {
  readonly name: string
  readonly contents: Uint8Array
}

/** Emscripten's file system. */
export interface MemoryFiles {
  analyzePath(path: string): { readonly exists: boolean }
  isDir(mode: number): boolean
  mkdirTree(path: string): void
  open(path: unknown, ...rest: unknown[]): unknown
  readdir(path: string): string[]
  readFile(path: string): Uint8Array
  stat(path: string): { readonly mode: number }
  write(
    stream: { readonly node: MemoryFile },
    bytes: Uint8Array,
    offset: number,
    length: number,
    position?: number,
    canOwn?: boolean,
  ): number
  writeFile(path: string, data: string | Uint8Array, options?: { canOwn: boolean }): void
}

type Pointer = number

/** Emscripten's runtime, and what Postgres exports for its extensions. */
export interface WasmModule {
  readonly FS: MemoryFiles
  addFunction(callback: (...args: never[]) => void, signature: string): Pointer
  setValue(address: Pointer, value: Pointer, type: '*'): void
  stackRestore(top: Pointer): void
  stackSave(): Pointer
  stringToUTF8OnStack(text: string): Pointer
  UTF8ToString(text: Pointer): string

  readonly _ProcessUtility_hook: Pointer
  _errcode(code: number): void
  _errfinish(file: Pointer, line: number, routine: Pointer): never
  _errmsg(format: Pointer, values: Pointer): void
  _errstart(level: number, domain: Pointer): void
  _GetConfigOption(name: Pointer, mayBeMissing: boolean, checksRights: boolean): Pointer
  _nodeToString(node: Pointer): Pointer
  _pfree(memory: Pointer): void
  _PostgresMainLoopOnce(): void
  _RegisterSubXactCallback(callback: Pointer, argument: Pointer): void
  _RegisterXactCallback(callback: Pointer, argument: Pointer): void
  _SetConfigOption(name: Pointer, value: Pointer, context: number, source: number): void
  _standard_ProcessUtility(...args: number[]): void
}
