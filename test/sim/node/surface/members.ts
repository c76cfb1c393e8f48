/**
 * What each method and accessor of a class does on a host, with the verdicts and the notation of classification.ts. The members of a class
 * that a host cannot construct are refused. Those that use the test's time zone or OpenSSL's randomness are limits.
 */
import type { Verdicts } from './classification.ts'

/** The language's own classes, unless they are in the table. They only compute, some with the real machine's locale. */
export const COMPUTING_CLASSES: string = `Object Function *Array *ArrayBuffer DataView Number Boolean String Symbol BigInt Promise RegExp
  *Error Map Set WeakMap WeakSet Iterator *DisposableStack Intl.* Temporal.* WebAssembly.*`

export const MEMBERS: Readonly<Record<string, Verdicts>> = {
  Date: {
    harmless: `UTC toISOString toUTCString toGMTString getMilliseconds setMilliseconds getSeconds setSeconds getTime
      setTime getUTCDate setUTCDate getUTCDay getUTCFullYear setUTCFullYear getUTCHours setUTCHours getUTCMilliseconds
      setUTCMilliseconds getUTCMinutes setUTCMinutes getUTCMonth setUTCMonth getUTCSeconds setUTCSeconds valueOf
      toJSON toTemporalInstant`,
    simulated: 'now',
    limit: `parse toString toDateString toTimeString getDate setDate getDay getFullYear setFullYear getHours
      setHours getMinutes setMinutes getMonth setMonth getTimezoneOffset getYear setYear toLocaleString
      toLocaleDateString toLocaleTimeString`,
  },
  Error: {
    harmless: 'captureStackTrace isError message toString',
    simulated: 'prepareStackTrace',
    limit: 'stackTraceLimit',
  },
  FinalizationRegistry: { simulated: 'register unregister' },
  WeakRef: { limit: 'deref' },
  Buffer: {
    harmless: `read* write* *Slice *Write swap* from copyBytesFrom of alloc isBuffer compare isEncoding concat
      byteLength stringLength parent offset copy toString equals inspect indexOf lastIndexOf includes fill toJSON
      subarray slice toLocaleString`,
    limit: 'poolSize allocUnsafe allocUnsafeSlow',
  },
  URL: {
    harmless: `parse canParse revokeObjectURL toString href origin protocol username password host hostname port
      pathname search searchParams hash toJSON`,
    warned: 'createObjectURL',
  },
  URLSearchParams: { harmless: 'size append delete get getAll has set sort entries forEach keys values toString' },
  DOMException: { harmless: 'message code' },
  QuotaExceededError: { harmless: 'quota requested' },
  AbortController: { harmless: 'signal abort' },
  AbortSignal: { harmless: 'abort any aborted reason throwIfAborted onabort', simulated: 'timeout' },
  Event: {
    harmless: `initEvent stopImmediatePropagation preventDefault target currentTarget srcElement type cancelable
      defaultPrevented composedPath returnValue bubbles composed eventPhase cancelBubble stopPropagation isTrusted`,
    simulated: 'timeStamp',
  },
  EventTarget: { harmless: 'addEventListener removeEventListener dispatchEvent' },
  CustomEvent: { harmless: 'detail' },
  TextEncoder: { harmless: 'encoding encode encodeInto' },
  TextDecoder: { harmless: 'decode encoding fatal ignoreBOM' },
  TransformStream: { harmless: 'readable writable' },
  TransformStreamDefaultController: { harmless: 'desiredSize enqueue error terminate' },
  WritableStream: { harmless: 'locked abort close getWriter' },
  WritableStreamDefaultController: { harmless: 'signal error' },
  WritableStreamDefaultWriter: { harmless: 'closed desiredSize ready abort close releaseLock write' },
  ReadableStream: { harmless: 'from locked cancel getReader pipeThrough pipeTo tee values' },
  ReadableStreamDefaultReader: { harmless: 'read releaseLock closed cancel' },
  ReadableStreamBYOBReader: { harmless: 'read releaseLock closed cancel' },
  ReadableStreamBYOBRequest: { harmless: 'view respond respondWithNewView' },
  ReadableByteStreamController: { harmless: 'byobRequest desiredSize close enqueue error' },
  ReadableStreamDefaultController: { harmless: 'desiredSize close enqueue error' },
  ByteLengthQueuingStrategy: { harmless: 'highWaterMark size' },
  CountQueuingStrategy: { harmless: 'highWaterMark size' },
  TextEncoderStream: { harmless: 'encoding readable writable' },
  TextDecoderStream: { harmless: 'encoding fatal ignoreBOM readable writable' },
  CompressionStream: { simulated: 'readable writable' },
  DecompressionStream: { simulated: 'readable writable' },
  BroadcastChannel: { refused: 'close postMessage ref unref onmessage onmessageerror' },
  MessagePort: {
    refused: `postMessage start ref unref hasRef onmessage onmessageerror close defaultMaxListeners setMaxListeners
      getMaxListeners eventNames listenerCount off removeListener on addListener emit once removeAllListeners`,
  },
  Blob: { harmless: 'type size slice arrayBuffer text bytes', simulated: 'stream textStream' },
  File: { simulated: 'lastModified' },
  Performance: {
    harmless: 'onresourcetimingbufferfull',
    simulated: `clearMarks clearMeasures clearResourceTimings getEntries getEntriesByName getEntriesByType mark
      measure now setResourceTimingBufferSize timeOrigin toJSON eventLoopUtilization nodeTiming markResourceTiming
      timerify`,
  },
  PerformanceEntry: { simulated: 'entryType startTime duration toJSON' },
  PerformanceMark: { simulated: 'detail toJSON' },
  PerformanceMeasure: { simulated: 'detail toJSON' },
  PerformanceObserver: { harmless: 'supportedEntryTypes', simulated: 'observe disconnect takeRecords' },
  PerformanceObserverEntryList: { harmless: 'getEntries getEntriesByType getEntriesByName' },
  PerformanceResourceTiming: {
    harmless: `startTime duration initiatorType workerStart redirectStart redirectEnd fetchStart domainLookupStart
      domainLookupEnd connectStart connectEnd secureConnectionStart nextHopProtocol requestStart
      finalResponseHeadersStart firstInterimResponseStart responseStart responseEnd encodedBodySize decodedBodySize
      transferSize deliveryType responseStatus renderBlockingStatus contentType contentEncoding toJSON`,
  },
  URLPattern: { harmless: 'protocol username password hostname port pathname search hash hasRegExpGroups exec test' },
  FormData: { harmless: 'append delete get getAll has set keys values entries forEach' },
  Headers: { harmless: 'append delete get has set getSetCookie keys values entries forEach' },
  Request: {
    harmless: `method url headers destination referrer referrerPolicy mode credentials cache redirect integrity
      keepalive isReloadNavigation isHistoryNavigation signal body bodyUsed duplex clone blob arrayBuffer text
      formData bytes textStream attribute`,
    simulated: 'json',
  },
  Response: {
    harmless: `error redirect type url redirected status ok statusText headers body bodyUsed clone blob arrayBuffer
      text formData bytes textStream`,
    simulated: 'json',
  },
  MessageEvent: { harmless: 'data origin lastEventId source ports initMessageEvent' },
  CloseEvent: { harmless: 'wasClean code reason' },
  ErrorEvent: { harmless: 'message filename lineno colno error' },
  WebSocket: {
    simulated: `close send readyState bufferedAmount url extensions protocol onopen onerror onclose onmessage
      binaryType`,
  },
  Crypto: { simulated: 'subtle getRandomValues randomUUID' },
  CryptoKey: { harmless: 'type extractable algorithm usages' },
  SubtleCrypto: {
    harmless: 'supports',
    simulated: `decrypt verify digest deriveKey deriveBits importKey exportKey unwrapKey getPublicKey decapsulateBits
      decapsulateKey`,
    limit: 'encrypt sign generateKey wrapKey encapsulateBits encapsulateKey',
  },
  Navigator: { simulated: 'hardwareConcurrency locks', limit: 'language languages userAgent platform' },
  Storage: { simulated: 'clear getItem key removeItem setItem' },
  'Intl.DateTimeFormat': {
    harmless: 'supportedLocalesOf',
    simulated: 'formatToParts format',
    limit: 'resolvedOptions formatRange formatRangeToParts',
  },
  'Temporal.Instant': {
    harmless: `from fromEpochMilliseconds fromEpochNanoseconds compare epochMilliseconds epochNanoseconds add
      subtract until since round equals toString toJSON valueOf toZonedDateTimeISO`,
    limit: 'toLocaleString',
  },
  'assert.AssertionError': { harmless: 'toString' },
  'assert.Assert': {
    harmless: `fail ok equal notEqual deepEqual notDeepEqual deepStrictEqual notDeepStrictEqual strictEqual
      notStrictEqual partialDeepStrictEqual throws rejects doesNotThrow doesNotReject ifError match doesNotMatch`,
  },
  'async_hooks.AsyncLocalStorage': { limit: 'bind snapshot disable enterWith run exit getStore withScope' },
  'async_hooks.AsyncResource': { harmless: 'bind runInAsyncScope emitDestroy', limit: 'asyncId triggerAsyncId' },
  'child_process.ChildProcess': { refused: 'spawn kill ref unref' },
  'cluster.Worker': { refused: 'kill send isDead isConnected disconnect destroy' },
  'console.Console': {
    harmless: `log info debug warn error dir trace assert clear count countReset group groupEnd table dirxml
      groupCollapsed`,
    simulated: 'time timeEnd timeLog',
  },
  'crypto.Certificate': { harmless: 'exportChallenge exportPublicKey verifySpkac' },
  'crypto.Cipheriv': { harmless: 'update final setAutoPadding getAuthTag setAAD' },
  'crypto.Decipheriv': { harmless: 'update final setAutoPadding setAuthTag setAAD' },
  'crypto.DiffieHellman': {
    harmless: 'computeSecret getPrime getGenerator getPublicKey getPrivateKey setPublicKey setPrivateKey',
    limit: 'generateKeys',
  },
  'crypto.DiffieHellmanGroup': {
    harmless: 'computeSecret getPrime getGenerator getPublicKey getPrivateKey',
    limit: 'generateKeys',
  },
  'crypto.ECDH': {
    harmless: 'convertKey computeSecret setPrivateKey setPublicKey getPrivateKey getPublicKey',
    limit: 'generateKeys',
  },
  'crypto.Hash': { harmless: 'copy update digest' },
  'crypto.Hmac': { harmless: 'update digest' },
  'crypto.KeyObject': { harmless: 'from type toCryptoKey equals' },
  'crypto.Sign': { harmless: 'update', limit: 'sign' },
  'crypto.Verify': { harmless: 'update verify' },
  'crypto.X509Certificate': {
    harmless: `subject subjectAltName issuer issuerCertificate infoAccess validFrom validTo validFromDate validToDate
      fingerprint fingerprint256 fingerprint512 keyUsage serialNumber signatureAlgorithm signatureAlgorithmOid version
      subjectName issuerName extensions tbs signature raw publicKey toString toJSON ca checkHost checkEmail checkIP
      checkIssued checkPrivateKey verify toLegacyObject`,
  },
  'dgram.Socket': {
    simulated: `bind connect disconnect sendto send close address remoteAddress setBroadcast setTTL setMulticastTTL
      setMulticastLoopback ref unref setRecvBufferSize setSendBufferSize getRecvBufferSize getSendBufferSize
      getSendQueueSize getSendQueueCount`,
    refused: `setMulticastInterface addMembership dropMembership addSourceSpecificMembership
      dropSourceSpecificMembership`,
  },
  'diagnostics_channel.Channel': {
    simulated: 'subscribe unsubscribe bindStore unbindStore publish runStores withStoreScope',
    limit: 'hasSubscribers',
  },
  'diagnostics_channel.BoundedChannel': { simulated: 'subscribe unsubscribe withScope run', limit: 'hasSubscribers' },
  'dns.Resolver': {
    simulated: `resolveAny resolve4 resolve6 resolveCaa resolveCname resolveMx resolveNs resolveTlsa resolveTxt
      resolveSrv resolvePtr resolveNaptr resolveSoa reverse resolve cancel getServers setLocalAddress`,
    refused: 'setServers',
  },
  'dns/promises.Resolver': {
    simulated: `resolveAny resolve4 resolve6 resolveCaa resolveCname resolveMx resolveNs resolveTlsa resolveTxt
      resolveSrv resolvePtr resolveNaptr resolveSoa reverse resolve`,
  },
  'domain.Domain': { limit: 'members enter exit add remove run intercept bind' },
  'events.EventEmitter': {
    harmless: `setMaxListeners getMaxListeners emit addListener on prependListener once prependOnceListener
      removeListener off removeAllListeners listeners rawListeners listenerCount eventNames`,
  },
  'events.EventEmitterAsyncResource': { harmless: 'emit emitDestroy asyncResource', limit: 'asyncId triggerAsyncId' },
  'fs.Dirent': { harmless: 'isDirectory isFile isBlockDevice isCharacterDevice isSymbolicLink isFIFO isSocket' },
  'fs.Stats': {
    simulated: `atime mtime ctime birthtime atimeInstant mtimeInstant ctimeInstant birthtimeInstant isDirectory isFile
      isBlockDevice isCharacterDevice isSymbolicLink isFIFO isSocket`,
  },
  'fs.ReadStream': { simulated: 'autoClose close pending' },
  'fs.WriteStream': { simulated: 'autoClose close destroySoon pending' },
  'fs.Utf8Stream': {
    simulated: `write flush reopen end destroy mode file fd minLength maxLength writing sync fsync append
      periodicFlush contentMode mkdir`,
  },
  'fs.Dir': { simulated: 'path read close entries' },
  'http.Agent': {
    simulated: 'createConnection getName addRequest createSocket removeSocket keepSocketAlive reuseSocket destroy',
    limit: 'defaultMaxSockets',
  },
  'http.ClientRequest': {
    simulated: 'path abort destroy onSocket setTimeout setNoDelay setSocketKeepAlive clearTimeout',
  },
  'http.IncomingMessage': {
    simulated: 'connection headers headersDistinct trailers trailersDistinct signal setTimeout',
  },
  'http.OutgoingMessage': {
    simulated: `errored closed writableFinished writableObjectMode writableLength writableHighWaterMark writableCorked
      connection socket cork uncork setTimeout destroy setHeader setHeaders appendHeader getHeader getHeaderNames
      getRawHeaderNames getHeaders hasHeader removeHeader headersSent writableEnded writableNeedDrain write
      addTrailers end flushHeaders pipe`,
  },
  'http.Server': { simulated: 'close closeAllConnections closeIdleConnections setTimeout' },
  'http.ServerResponse': {
    simulated: `statusCode statusMessage assignSocket detachSocket writeInformation writeContinue writeProcessing
      writeEarlyHints writeHead`,
  },
  'http2.Http2ServerRequest': {
    simulated: `aborted complete stream headers rawHeaders trailers rawTrailers httpVersionMajor httpVersionMinor
      httpVersion socket connection read method authority scheme url setTimeout`,
  },
  'http2.Http2ServerResponse': {
    simulated: `writableEnded finished socket connection stream headersSent sendDate statusCode writableCorked
      writableHighWaterMark writableObjectMode writableFinished writableLength writableNeedDrain setTrailer
      addTrailers getHeader getHeaderNames getHeaders hasHeader removeHeader setHeader appendHeader statusMessage
      flushHeaders writeHead cork uncork write end destroy setTimeout createPushResponse writeInformation
      writeContinue writeEarlyHints`,
  },
  'https.Agent': { simulated: 'createConnection addRequest keepSocketAlive getName' },
  'https.Server': { simulated: 'closeAllConnections closeIdleConnections setTimeout close' },
  'inspector.Session': { refused: 'connect connectToMainThread post disconnect' },
  'inspector/promises.Session': { refused: 'post' },
  'module.Module': { simulated: 'isPreloading parent load require' },
  'module.SourceMap': { harmless: 'payload lineLengths findEntry findOrigin' },
  'net.BlockList': {
    harmless: `isBlockList PRIVATE_RANGES addAddress addAddresses addRange addSubnet addCIDR addCIDRs removeAddress
      removeRange removeSubnet removeCIDR check clear toJSON fromJSON rules size`,
  },
  'net.SocketAddress': { harmless: 'isSocketAddress parse address port family flowlabel toJSON' },
  'net.BoundSocket': { refused: 'address fd close isPipe' },
  'net.Server': { simulated: 'listen listening address getConnections close ref unref' },
  'net.Socket': {
    simulated: `setTimeout setNoDelay setKeepAlive setTypeOfService getTypeOfService address pending readyState
      bufferSize end resetAndDestroy pause resume read destroySoon bytesRead remoteAddress remoteFamily remotePort
      localAddress localPort localFamily bytesWritten connect ref unref`,
  },
  'readline.Interface': {
    limit: `question columns setPrompt getPrompt setupHistoryManager prompt close pause resume write clearLine
      getCursorPos`,
  },
  'readline/promises.Interface': { limit: 'question' },
  'readline/promises.Readline': { harmless: 'cursorTo moveCursor clearLine clearScreenDown commit rollback' },
  'repl.REPLServer': {
    limit: `setupHistory clearBufferedCommand close createContext resetContext displayPrompt setPrompt complete
      completeOnEditorMode defineCommand`,
  },
  'stream.Readable': {
    harmless: `ReadableState from fromWeb toWeb wrap destroy push unshift isPaused setEncoding read pipe unpipe on
      addListener removeListener off removeAllListeners resume pause iterator compose readable readableDidRead
      readableAborted readableHighWaterMark readableBuffer readableFlowing readableLength readableObjectMode
      readableEncoding errored closed destroyed readableEnded drop filter flatMap map take every forEach reduce
      toArray some find`,
  },
  'stream.Writable': {
    harmless: `WritableState writeKnownBuffer fromWeb toWeb pipe write cork uncork setDefaultEncoding end closed
      destroyed writable writableFinished writableObjectMode writableBuffer writableEnded writableNeedDrain
      writableHighWaterMark writableCorked writableLength errored writableAborted destroy`,
  },
  'stream.Duplex': {
    harmless: `fromWeb toWeb from write cork uncork setDefaultEncoding end destroy writable writableHighWaterMark
      writableObjectMode writableBuffer writableLength writableFinished writableCorked writableEnded writableNeedDrain
      destroyed`,
  },
  'stream.Stream': { harmless: 'pipe eventNames' },
  'string_decoder.StringDecoder': { harmless: 'write end text lastChar lastNeed lastTotal' },
  'util.MIMEType': { harmless: 'parse type subtype essence params toString toJSON' },
  'util.MIMEParams': { harmless: 'delete get has set entries keys values toString toJSON' },
  'tls.TLSSocket': {
    simulated: `disableRenegotiation setMaxSendFragment setServername setSession getSession getPeerCertificate
      getCertificate getPeerX509Certificate getX509Certificate setKeyCert getCipher getSharedSigalgs
      getEphemeralKeyInfo getProtocol getTLSTicket isSessionReused enableTrace`,
    refused: 'renegotiate exportKeyingMaterial getFinished getPeerFinished',
  },
  'tls.Server': { harmless: 'setSecureContext setTicketKeys addContext', limit: 'getTicketKeys' },
  'tty.ReadStream': { refused: 'setRawMode' },
  'tty.WriteStream': {
    refused: 'isTTY getColorDepth hasColors cursorTo moveCursor clearLine clearScreenDown getWindowSize',
  },
  'url.Url': { harmless: 'parse format resolve resolveObject parseHost' },
  'v8.Serializer': {
    harmless: `writeHeader writeValue releaseBuffer transferArrayBuffer writeUint32 writeUint64 writeDouble
      writeRawBytes`,
  },
  'v8.Deserializer': {
    harmless: `readHeader readValue getWireFormatVersion transferArrayBuffer readUint32 readUint64 readDouble
      readRawBytes`,
  },
  'v8.GCProfiler': { warned: 'start', limit: 'stop' },
  'vm.Script': { harmless: 'runInThisContext createCachedData', warned: 'runInNewContext', limit: 'runInContext' },
  'wasi.WASI': { refused: 'finalizeBindings start initialize getImportObject' },
  'worker_threads.Worker': {
    refused: `postMessage terminate ref unref threadId threadName stdin stdout stderr resourceLimits getHeapSnapshot
      getHeapStatistics cpuUsage startCpuProfile startHeapProfile`,
  },
  'zlib.ZipEntry': {
    harmless: `read compressed method flags crc32 nameBuffer comment size compressedSize modified mode isSymlink
      isFile isDirectory content contentIterator rawContent rawContentIterator`,
    warned: 'create createStream createSymlink',
  },
  'zlib.ZipFile': {
    harmless: 'open writable comment has get stream addEntry delete compact keys values entries size forEach close',
    warned: 'add',
  },
  'ffi.DynamicLibrary': {
    limit: `functions close getFunction toFunction getFunctions getSymbol getSymbols registerCallback
      unregisterCallback refCallback unrefCallback`,
  },
  'sqlite.Database': {
    harmless: `close location createSession enableLoadExtension enableDefensive serialize deserialize setAuthorizer
      createModule`,
    simulated: 'open prepare exec function createTagStore aggregate applyChangeset',
    warned: 'loadExtension',
  },
  'sqlite.Statement': {
    harmless: `columns stat resetStats setAllowBareNamedParameters setAllowUnknownNamedParameters setReadBigInts
      setReturnArrays close`,
    simulated: 'iterate all get run',
  },
  'sqlite.Session': { harmless: 'changeset patchset close' },
  FileHandle: {
    simulated: `fd appendFile chmod chown datasync sync read readv readFile readLines stat truncate utimes write
      writev writeFile readableWebStream createReadStream createWriteStream`,
    limit: 'getAsyncId',
  },
  FSWatcher: { limit: 'start close ref unref' },
  BigIntStats: { simulated: 'atime mtime ctime birthtime atimeInstant mtimeInstant ctimeInstant birthtimeInstant' },
  Timeout: { simulated: 'refresh unref ref hasRef close' },
  Immediate: { simulated: 'ref unref hasRef' },
  ClientHttp2Session: {
    simulated: `request encrypted alpnProtocol originSet connecting closed destroyed setNextStreamID
      setLocalWindowSize ping socket type goawayCode goawayLastStreamID pendingSettingsAck state localSettings
      remoteSettings settings goaway destroy close ref unref setTimeout`,
  },
  ServerHttp2Session: { simulated: 'server altsvc origin' },
  ServerHttp2Stream: {
    simulated: 'pushAllowed pushStream respond additionalHeaders',
    refused: 'respondWithFD respondWithFile',
  },
  Http2Server: { simulated: 'setTimeout updateSettings close' },
  Http2SecureServer: { simulated: 'setTimeout updateSettings close closeIdleConnections' },
  RecordableHistogram: {
    harmless: `record recordCorrected subtract add count countBigInt ccdf cdf countAt min minBigInt max maxBigInt
      mean meanCI exceeds exceedsBigInt export ewmaMean ewmaStddev ewmaErrorRate burnRate ksTest welchTest
      mannWhitneyTest cohensD cliffsD kurtosis linearBuckets logBuckets skewness stddev percentile percentileBigInt
      percentileCI percentiles percentilesBigInt percentilesAt reset resetCount snapshot diff toJSON`,
    simulated: 'recordDelta qrde',
  },
  IntervalHistogram: { simulated: 'enable disable' },
  LockManager: { simulated: 'request query' },
  SQLTagStore: { harmless: 'clear', simulated: 'get all iterate run' },
  TracingChannel: {
    simulated: 'start end asyncStart asyncEnd subscribe unsubscribe traceSync tracePromise traceCallback',
    limit: 'hasSubscribers',
  },
  'zlib.Deflate': { simulated: 'params reset flush close' },
  'zlib.ZipBuffer': {
    harmless: 'writable comment has get addEntry delete clear keys values entries size forEach toBuffer',
    warned: 'add',
  },
  ClientHttp2Stream: {
    simulated: `bufferSize endAfterHeaders sentHeaders sentTrailers sentInfoHeaders pending id session headersSent
      aborted headRequest rstCode state read sendTrailers closed close priority setTimeout`,
  },
}
