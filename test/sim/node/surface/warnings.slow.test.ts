/** Each case runs in a process of its own, because a warning comes only once. */
import { execFileSync } from 'node:child_process'
import util from 'node:util'
import zlib from 'node:zlib'
import { expect, it } from 'vitest'
import { entryFiles } from '../process/programs.ts'

const save = entryFiles()
const SIMULATE_NODE = "import 'rollcall/sim/node'"

type Use = readonly [api: string, source: string, isAvailable?: boolean]
const available = (uses: readonly Use[]): Use[] => uses.filter(([, , isAvailable = true]) => isAvailable)

const EMPTY_ZIP = "Buffer.concat([...get('zlib').createZipArchiveSync([])])"

const SIMULATED: Use[] = [
  ['Temporal.Now', 'Temporal.Now.instant(); Temporal.Now.plainDateISO()'],
  ['Intl.DateTimeFormat.format', 'new Intl.DateTimeFormat().format()'],
  ['os.uptime', 'uptime()'],
  ['Performance.mark', "performance.mark('a')"],
  ['navigator.locks.request', "navigator.locks.request('a', () => {})"],
  ['sessionStorage', 'sessionStorage.length'],
  ['sqlite.DatabaseSync.exec', "new (get('node:sqlite').DatabaseSync)(':memory:').exec('SELECT date()')"],
]
const UNSIMULATED = available([
  ['vm.createContext', "get('vm').createContext()"],
  ['vm.Script.runInNewContext', "get('vm').runInNewContext('Date.now()')"],
  ['worker_threads.setEnvironmentData', "get('worker_threads').setEnvironmentData('a', 1)"],
  ['util.throttle', "get('util').throttle(() => {}, 1, 5)()", 'throttle' in util],
  ['zlib.ZipEntry.createSync', "get('zlib').ZipEntry.createSync('a', Buffer.of(1))", 'ZipEntry' in zlib],
  ...['add', 'addSync'].map((name): Use => [
    `zlib.ZipBuffer.${name}`,
    `new (get('zlib').ZipBuffer)(${EMPTY_ZIP}).${name}('a', Buffer.of(), { method: 'store' })`,
    'ZipBuffer' in zlib,
  ]),
])

/** Plays two runs of two hosts, which must pass. Returns the APIs that the warnings name. */
function warningsOf(prelude: string, uses: readonly Use[]): string[] {
  const entry = save(`${prelude}
    import { uptime } from 'node:os'
    import { Simulation } from 'rollcall/sim'
    const get = process.getBuiltinModule
    process.on('warning', ({ code, message }) => code === 'SIMULATION_OUTSIDE' && console.log(message))
    const service = () => { ${uses.map(([, source]) => source).join(';')} }
    const before = uptime
    for (const seed of [1, 2]) await new Simulation({ seed, members: 2, service }).run(100)
    get('assert').equal(uptime, before)
    get('vm').createContext()`)
  const output = execFileSync(process.execPath, ['--no-warnings', entry], { encoding: 'utf8' })
  return output.match(/(?<= used ).*?(?=, which)/g) ?? []
}

it('warns once of each escape without rollcall/sim/node', () => {
  const uses = [...SIMULATED, ...UNSIMULATED]
  expect(warningsOf('', uses)).toEqual(uses.map(([api]) => api))
})

it('warns only of what is not simulated with rollcall/sim/node', () => {
  expect(warningsOf(SIMULATE_NODE, [...SIMULATED, ...UNSIMULATED])).toEqual(UNSIMULATED.map(([api]) => api))
})

it.each(['', SIMULATE_NODE])("does not warn of harmless uses, or of the test's own (%s)", (prelude) => {
  expect(warningsOf(prelude, [['', 'new Intl.DateTimeFormat().format(0); globalThis.localStorage']])).toEqual([])
})

it.runIf('ZipFile' in zlib).each([
  ['{}', ['zlib.ZipFile.addSync', 'zlib.ZipFile.add']],
  ['{ modified: new Date() }', []],
])('An entry that is added to a ZIP file with %s warns of %j', (options, apis) => {
  const source = `get('fs').writeFileSync('/data/a.zip', ${EMPTY_ZIP})
    const file = get('zlib').ZipFile.openSync('/data/a.zip', { writable: true })
    file.addSync('a', Buffer.of(1), ${options})
    file.add('b', Buffer.of(2), ${options})`
  expect(warningsOf(SIMULATE_NODE, [['', source]])).toEqual(apis)
})

const FETCH = `get('http').createServer((request, response) => request.pipe(response)).listen(80)
  setTimeout(async () => {
    const form = new FormData()
    form.append('file', new File(['a'], 'a.txt'), 'b.txt')
    for (const body of ['{}', form]) for await (const _ of (await fetch('http://m0/', { method: 'POST', body })).body);
  }, 7)`
const WEB_APIS = `const reader = new ReadableStream().getReader()
  reader.closed.catch(() => {})
  reader.releaseLock()
  get('util').inspect(new Event('a'))`

it.each([
  [SIMULATE_NODE, FETCH],
  [SIMULATE_NODE, WEB_APIS],
  ['', WEB_APIS],
])("does not take Node's own use of an API for the user's (%#)", (prelude, source) => {
  expect(warningsOf(prelude, [['', source]])).toEqual([])
})

it("still warns of the user's use after Node's own", () => {
  const later = ['', "setTimeout(() => get('vm').runInNewContext('1'), 83)"]
  expect(warningsOf(SIMULATE_NODE, [['', FETCH], later])).toEqual(['vm.Script.runInNewContext'])
})

it.each([
  'setTimeout(function onTick() {}, 499).refresh()',
  `globalThis[Symbol.for('undici.globalDispatcher.1')]
    .dispatch({ origin: 'http://m0', path: '/', method: 'GET', headersTimeout: 3000 },
      { onConnect() {}, onHeaders() {}, onData() {}, onComplete() {}, onError() {} })`,
])("warns once that undici's timeouts do not fire in a service (%#)", (source) => {
  expect(warningsOf(SIMULATE_NODE, [['', source]])).toEqual(['a timeout of undici'])
})

it.each([
  'Promise.resolve({}).then(API)',
  'process.nextTick(API, {})',
  'queueMicrotask(API)',
  "get('util').promisify(API)({}).catch(() => {})",
  "new (get('events'))().on('a', API).emit('a', {})",
  "const target = new EventTarget(); target.addEventListener('a', API); target.dispatchEvent(new Event('a'))",
])('warns of a call that Node only passes on: %s', (source) => {
  const use = ['', source.replace('API', "get('vm').createContext.bind(null, {}, {})")]
  expect(warningsOf('', [use])).toEqual(['vm.createContext'])
})

it('A mock gives no warning', () => {
  const prelude = `import { mock } from 'node:test'; mock.method(URL, 'createObjectURL', () => 'blob:1')
    Object.defineProperty(globalThis, 'localStorage', { value: { getItem() {} }, configurable: true })`
  expect(warningsOf(prelude, [['', 'URL.createObjectURL(); localStorage.getItem()']])).toEqual([])
})
