/**
 * What each global and each export of a built-in module does on a host with `rollcall/sim/node`. members.ts has the classes' members.
 *
 * - harmless: it only computes, or reaches the outside only through other APIs of this list.
 * - simulated: it uses the host's clock, seed, network, disk or process.
 * - refused: it fails the run, at the latest when it would reach the outside. Some give a package an error instead.
 * - warned: a limit that gives a process warning.
 * - limit: it is real or shared without a warning. sim/docs/node.md lists both kinds of limit, or links to them.
 *
 * A name also stands for its `Sync` form, and `*` for any text. Read a new API's source before you add it: Node's own timers,
 * clocks and native code bypass the patches.
 */
export type Verdict = 'harmless' | 'simulated' | 'refused' | 'warned' | 'limit'

export type Verdicts = Partial<Record<Verdict, string>>

/** Modules that share the entry of another. */
export const ALIASES: Readonly<Record<string, string>> = {
  'assert/strict': 'assert',
  'dns/promises': 'dns',
  'fs/promises': 'fs',
  'inspector/promises': 'inspector',
  'path/posix': 'path',
  'path/win32': 'path',
  'readline/promises': 'readline',
  'stream/promises': 'stream',
  'stream/web': 'globalThis',
  'test/reporters': 'test',
  'timers/promises': 'timers',
}

export const CLASSIFICATION: Readonly<Record<string, Verdicts>> = {
  globalThis: {
    harmless: `*Array *ArrayBuffer *Error *DisposableStack *QueuingStrategy *codeURI *codeURIComponent Object Function Number
      Boolean String Symbol BigInt Promise RegExp JSON DataView Map Set WeakMap WeakSet Proxy Reflect Iterator Infinity NaN
      undefined parseFloat parseInt isFinite isNaN escape unescape eval atob btoa structuredClone queueMicrotask Buffer URL
      URLSearchParams URLPattern DOMException AbortController EventTarget Headers TextEncoder* TextDecoder* ReadableStream*
      ReadableByteStreamController WritableStream* TransformStream* CryptoKey`,
    simulated: `globalThis global process console Date Temporal Intl Math Atomics WebAssembly FinalizationRegistry setTimeout
      setInterval setImmediate clearTimeout clearInterval clearImmediate AbortSignal Event CustomEvent MessageEvent CloseEvent
      ErrorEvent performance Performance* crypto Crypto SubtleCrypto fetch Request Response FormData Blob File WebSocket
      CompressionStream DecompressionStream navigator Navigator sessionStorage Storage`,
    refused: 'BroadcastChannel MessageChannel MessagePort localStorage',
    limit: 'WeakRef',
  },
  Atomics: {
    harmless: 'load store add sub and or xor exchange compareExchange isLockFree notify pause',
    refused: 'wait waitAsync',
  },
  Intl: {
    harmless: 'getCanonicalLocales supportedValuesOf Locale',
    simulated: 'DateTimeFormat',
    limit: 'NumberFormat Collator PluralRules RelativeTimeFormat ListFormat DisplayNames Segmenter DurationFormat',
  },
  Temporal: { harmless: 'Plain* ZonedDateTime Duration Instant', simulated: 'Now' },
  WebAssembly: {
    harmless: '*Error validate Module Instance Table Memory Global Tag JSTag Exception Suspending promising',
    simulated: 'compile instantiate',
    warned: 'compileStreaming instantiateStreaming',
  },
  'Temporal.Now': {
    simulated: 'instant zonedDateTimeISO plainDateTimeISO plainDateISO plainTimeISO',
    limit: 'timeZoneId',
  },

  assert: { harmless: '*' },
  async_hooks: {
    harmless: 'asyncWrapProviders AsyncResource',
    limit: 'AsyncLocalStorage createHook *AsyncId executionAsyncResource',
  },
  buffer: { harmless: 'Buffer transcode is* k*Length atob btoa resolveObjectURL', simulated: 'Blob File' },
  child_process: { refused: 'ChildProcess exec execFile fork spawn' },
  cluster: {
    harmless: 'Worker',
    refused: 'fork setupPrimary setupMaster',
    limit: 'isWorker isMaster isPrimary workers settings schedulingPolicy disconnect',
  },
  console: {
    harmless: 'Console context createTask profile profileEnd timeStamp',
    simulated:
      'log info debug warn error dir dirxml table trace assert clear count countReset group* time timeEnd timeLog',
  },
  constants: { harmless: '*' },
  crypto: {
    harmless: `*Cipher *Cipheriv *Decipher *Decipheriv *Hash *Hmac *Verify *Certificate createMac createPrivateKey
      createPublicKey createSecretKey KeyObject hash getCiphers getCipherInfo getCurves getHashes getMacs getFips parsePKCS12
      privateDecrypt privateEncrypt publicDecrypt timingSafeEqual`,
    simulated: `randomBytes randomFill randomInt randomUUID randomUUIDv7 getRandomValues pseudoRandomBytes prng rng generateKey
      argon2 hkdf pbkdf2 scrypt checkPrime diffieHellman decapsulate verify subtle webcrypto`,
    refused: 'setEngine setFips',
    limit:
      'generateKeyPair generatePrime *DiffieHellman* *ECDH *Sign sign publicEncrypt encapsulate fips secureHeapUsed',
  },
  dgram: { simulated: 'createSocket Socket' },
  diagnostics_channel: {
    simulated: 'channel Channel tracingChannel *oundedChannel subscribe unsubscribe',
    limit: 'hasSubscribers',
  },
  dns: {
    simulated: 'lookup resolve* reverse Resolver getServers *DefaultResultOrder',
    refused: 'lookupService setServers',
  },
  domain: { limit: '*' },
  events: {
    harmless: `EventEmitter EventEmitterAsyncResource on once addAbortListener getEventListeners getMaxListeners
      listenerCount captureRejectionSymbol errorMonitor kMax* usingDomains`,
    simulated: 'init',
    limit: 'captureRejections defaultMaxListeners setMaxListeners',
  },
  ffi: {
    harmless: 'suffix types',
    warned: 'dlopen DynamicLibrary',
    limit: 'dlclose dlsym export* get* set* toString toBuffer toArrayBuffer',
  },
  fs: {
    harmless: 'Dir Dirent Stats',
    simulated: `access appendFile chmod chown close copyFile exists fchmod fchown fdatasync fstat fsync ftruncate futimes lchown
      lstat lutimes mkdir mkdtemp open opendir read readFile readdir readlink readv realpath rename rm rmdir stat truncate unlink utimes
      write writeFile writev *ReadStream *WriteStream Utf8Stream cp glob link mkdtempDisposable mkstemp openAsBlob statfs symlink
      watch watchFile unwatchFile`,
    refused: 'lchmod',
  },
  http: {
    harmless: 'METHODS STATUS_CODES maxHeaderSize validateHeader* isValidHeader* websocketMask websocketUnmask',
    simulated: `Agent globalAgent ClientRequest IncomingMessage OutgoingMessage Server ServerResponse createServer get request
      WebSocket CloseEvent MessageEvent`,
    warned: 'setGlobalProxyFromEnv',
    limit: 'setMaxIdleHTTPParsers',
  },
  http2: {
    harmless: 'get*Settings sensitiveHeaders Http2ServerRequest Http2ServerResponse',
    simulated: 'connect createServer createSecureServer performServerHandshake',
  },
  https: { simulated: 'Agent globalAgent Server createServer get request' },
  inspector: {
    harmless: 'console Network NetworkResources DOMStorage',
    refused: 'open close waitForDebugger Session',
    limit: 'url',
  },
  module: {
    harmless: `builtinModules isBuiltin wrap wrapper SourceMap findSourceMap findPackageJSON stripTypeScriptTypes
      syncBuiltinESMExports`,
    simulated: 'Module createRequire runMain globalPaths enableCompileCache flushCompileCache getCompileCacheDir',
    limit: 'register registerHooks *SourceMapsSupport',
  },
  net: {
    harmless: 'BlockList SocketAddress isIP*',
    simulated: 'connect createConnection createServer Server Socket Stream',
    refused: 'BoundSocket',
    limit: '*DefaultAutoSelectFamily*',
  },
  os: {
    simulated:
      'availableParallelism cpus freemem totalmem getPriority homedir tmpdir hostname loadavg networkInterfaces uptime',
    refused: 'setPriority',
    limit: 'arch devNull endianness machine platform release type userInfo version',
  },
  path: { harmless: '*' },
  perf_hooks: {
    harmless: 'importHistogram',
    simulated: 'performance Performance* createHistogram eventLoopUtilization monitorEventLoopDelay timerify',
    refused: 'createSlidingWindowHistogram',
  },
  process: {
    harmless: 'nextTick ref unref',
    simulated: `argv argv0 execArgv env loadEnvFile pid ppid title stdin stdout stderr exit exitCode reallyExit abort kill umask
      hrtime uptime cpuUsage threadCpuUsage resourceUsage memoryUsage availableMemory constrainedMemory getActiveResourcesInfo
      chdir cwd getBuiltinModule emitWarning *UncaughtExceptionCaptureCallback`,
    refused: 'execve finalization initgroups setgroups set*id',
    limit: `arch platform version versions release config features allowedNodeEnvironmentFlags execPath get*id getgroups
      debugPort moduleLoadList binding dlopen domain openStdin report *ourceMapsEnabled noDeprecation noProcessWarnings`,
  },
  punycode: { harmless: '*' },
  querystring: { harmless: '*' },
  readline: {
    harmless: 'Readline clearLine clearScreenDown cursorTo moveCursor',
    refused: 'emitKeypressEvents',
    limit: 'Interface createInterface',
  },
  repl: { limit: '*' },
  sea: { harmless: 'isSea get*Asset*' },
  sqlite: { harmless: 'Session', simulated: 'Database Statement', refused: 'backup' },
  stream: {
    harmless:
      'Stream Readable Writable Duplex Transform PassThrough duplexPair pipeline finished compose destroy addAbortSignal is*',
    limit: '*DefaultHighWaterMark',
  },
  'stream/consumers': { harmless: 'arrayBuffer blob buffer bytes json text' },
  string_decoder: { harmless: 'StringDecoder' },
  test: { limit: '*' },
  timers: {
    simulated: 'setTimeout setInterval setImmediate clearTimeout clearInterval clearImmediate scheduler',
  },
  tls: {
    harmless: `*SecureContext checkServerIdentity convertALPNProtocols getCiphers getCertificateCompressionAlgorithms
      rootCertificates`,
    simulated: 'connect createServer Server TLSSocket',
    limit: '*CACertificates',
  },
  trace_events: { refused: 'createTracing', limit: 'getEnabledCategories' },
  tty: { refused: 'ReadStream WriteStream', limit: 'isatty' },
  url: {
    harmless: 'URL* Url parse format resolve resolveObject domainTo* pathToFileURL fileURLToPath* urlToHttpOptions',
  },
  util: {
    harmless: `is* MIME* TextDecoder TextEncoder aborted callbackify promisify deprecate diff format formatWithOptions inspect
      inherits getCallSite* getSystemError* parseEnv stripVTControlCharacters toUSVString transferableAbort* types
      convertProcessSignalToExitCode markPromiseAsHandled`,
    simulated: 'parseArgs',
    refused: 'debounce',
    warned: 'throttle',
    limit: 'debug debuglog styleText setTraceSigInt',
  },
  'util/types': { harmless: 'is*' },
  v8: {
    harmless: '*erializer serialize deserialize cachedDataVersionTag isStringOneByteRepresentation startupSnapshot',
    simulated: 'getHeapStatistics getHeapSpaceStatistics getHeapCodeStatistics',
    refused: `getHeapSnapshot writeHeapSnapshot setHeapSnapshotNearHeapLimit setHeapProfileNearHeapLimit setFlagsFromString
      startCpuProfile startHeapProfile takeCoverage stopCoverage`,
    warned: 'GCProfiler getCppHeapStatistics queryObjects',
    limit: 'promiseHooks',
  },
  vm: {
    harmless: 'compileFunction isContext runInThisContext',
    warned: 'createContext runInNewContext measureMemory',
    limit: 'Script createScript runInContext',
  },
  wasi: { refused: 'WASI' },
  worker_threads: {
    harmless: 'markAs* isMarkedAsUntransferable moveMessagePortToContext receiveMessageOnPort',
    simulated: 'isMainThread threadId parentPort workerData locks',
    refused: 'Worker BroadcastChannel MessageChannel MessagePort',
    warned: 'setEnvironmentData',
    limit: 'getEnvironmentData isInternalThread postMessageToThread resourceLimits threadName',
  },
  zlib: {
    harmless: 'ZSTD_* codes crc32 crc32c createZipArchive zipFiles getMaxZipContentSize',
    simulated: `*flate *flateRaw *Gzip gzip *Unzip *unzip *rotliCompress *rotliDecompress *stdCompress *stdDecompress`,
    warned: 'ZipEntry ZipBuffer ZipFile setMaxZipContentSize',
  },
}
