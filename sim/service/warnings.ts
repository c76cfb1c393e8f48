/**
 * Escapes that give a process warning instead of failing the run, because released versions let them pass.
 * test/sim/node/surface has the classification of all of Node's APIs.
 */

export interface WatchedApis {
  /** Paths from a global or a built-in module, separated by spaces. A path that ends in `?` is a getter. */
  readonly paths: string
  /** The rest of the sentence "m0 used API, which ...", with the remedy. */
  readonly problem: string
  /** Whether a call with these arguments, or a read of this value, escapes. Default: always. */
  readonly applies?: (values: readonly unknown[]) => boolean
}

const IMPORT = "Import 'rollcall/sim/node' first"
const SQL_TIME_OR_RANDOM =
  /\bcurrent_(?:date|time)|\brandom(?:blob)?\s*\(|'(?:now|subsec|subsecond)'|(?:date|time|julianday|unixepoch)\s*\(\s*(?:'%[^']*'\s*)?\)/i

/** These escape only without `rollcall/sim/node`. */
export const NEED_NODE_SIMULATION: readonly WatchedApis[] = [
  {
    paths: `Temporal.Now.instant Temporal.Now.zonedDateTimeISO Temporal.Now.plainDateTimeISO Temporal.Now.plainDateISO
      Temporal.Now.plainTimeISO Performance.prototype.mark Performance.prototype.measure Performance.prototype.timeOrigin?
      Performance.prototype.eventLoopUtilization Event.prototype.timeStamp? node:os.uptime
      node:perf_hooks.eventLoopUtilization node:perf_hooks.monitorEventLoopDelay`,
    problem: `reads a real clock. ${IMPORT}`,
  },
  {
    paths: 'Intl.DateTimeFormat.prototype.format Intl.DateTimeFormat.prototype.formatToParts',
    problem: `reads a real clock when it is given no date. ${IMPORT}`,
    applies: ([date]) => date === undefined,
  },
  {
    paths: 'node:crypto.randomUUIDv7 node:crypto.pseudoRandomBytes node:crypto.prng node:crypto.rng',
    problem: `draws real random bytes. ${IMPORT}`,
  },
  {
    paths:
      'node:crypto.generatePrimeSync node:crypto.encapsulate node:crypto.ECDH.prototype.generateKeys ' +
      'node:crypto.DiffieHellman.prototype.generateKeys node:crypto.DiffieHellmanGroup.prototype.generateKeys',
    problem: 'draws real random bytes. Use fixed keys in simulations',
  },
  {
    paths: 'node:crypto.argon2 node:crypto.decapsulate',
    problem: `completes in real time. ${IMPORT}`,
    applies: (args) => typeof args.at(-1) === 'function',
  },
  { paths: 'WebAssembly.compile WebAssembly.instantiate', problem: `completes in real time. ${IMPORT}` },
  {
    paths: 'node:sqlite.DatabaseSync.prototype.exec node:sqlite.DatabaseSync.prototype.prepare',
    problem: `gives SQL the real clock and real random numbers. ${IMPORT}`,
    applies: ([sql]) => typeof sql === 'string' && SQL_TIME_OR_RANDOM.test(sql),
  },
  {
    paths: 'node:sqlite.DatabaseSync.prototype.createTagStore File.prototype.lastModified?',
    problem: `can depend on a real clock. ${IMPORT}`,
  },
  { paths: 'navigator.locks.request sessionStorage?', problem: `all hosts share. ${IMPORT}` },
]

/** These escape with `rollcall/sim/node` too. */
export const NOT_SIMULATED: readonly WatchedApis[] = [
  { paths: 'node:util.throttle', problem: 'reads a real clock. Limit the rate with setTimeout()' },
  {
    paths: 'node:vm.createContext node:vm.Script.prototype.runInNewContext',
    problem: "creates a context with the real Date and Math.random. Pass in the host's if the code uses them",
  },
  {
    paths: `node:zlib.ZipEntry.create node:zlib.ZipEntry.createSync node:zlib.ZipEntry.createStream
      node:zlib.ZipEntry.createSymlink`,
    problem: 'reads a real clock. Pass { modified: new Date() }',
    applies: ([, , options]) => Object(options).modified === undefined,
  },
  { paths: 'URL.createObjectURL', problem: 'draws real random bytes. Pass the Blob itself' },
  {
    paths: 'WebAssembly.compileStreaming WebAssembly.instantiateStreaming',
    problem: 'completes in real time. Read the bytes, and call WebAssembly.instantiate()',
  },
  {
    paths: `node:process.report.getReport node:v8.getCppHeapStatistics node:v8.queryObjects
      node:v8.GCProfiler.prototype.start node:vm.measureMemory`,
    problem: 'measures the real process. Do not let the run depend on the result',
  },
  {
    paths: 'node:http.setGlobalProxyFromEnv node:worker_threads.setEnvironmentData node:zlib.setMaxZipContentSize',
    problem: 'affects all hosts and later runs. Call it in the test instead',
  },
  {
    paths: 'localStorage?',
    problem: 'is a real file that all hosts and runs share. Keep the data in /data',
    // Packages such as debug probe for it, and without --localstorage-file there is none.
    applies: ([storage]) => Object(storage).constructor?.name === 'Storage',
  },
  {
    paths: 'node:ffi.dlopen node:ffi.DynamicLibrary node:sqlite.DatabaseSync.prototype.loadExtension',
    problem: 'runs native code outside the simulation. Replace it with a stub if it uses time, randomness or I/O',
  },
]
