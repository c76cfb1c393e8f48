// Prints the public APIs of this Node as JSON, and whether rollcall/sim/node replaces each.
import fs from 'node:fs'
import http2 from 'node:http2'
import { builtinModules } from 'node:module'
import { tracingChannel } from 'node:diagnostics_channel'
import { createHistogram, monitorEventLoopDelay } from 'node:perf_hooks'
import { DatabaseSync } from 'node:sqlite'
import { duplexPair } from 'node:stream'

/** Globals whose members differ in kind. */
const NAMESPACES = ['globalThis', 'Atomics', 'Intl', 'Temporal', 'Temporal.Now', 'WebAssembly']
/** Private names, parts of every class, and `promises`, which is listed as a module. */
const IGNORED = /^(?:_.*|length|name|prototype|constructor|constants|promises)$/

const modules = [
  ...NAMESPACES.map((path) => [path, path.split('.').reduce((holder, key) => holder[key], globalThis)]),
  ...builtinModules
    .filter((id) => !id.startsWith('_') && id !== 'sys')
    .map((id) => [id.replace('node:', ''), process.getBuiltinModule(id)]),
]

/** Instances of the classes that Node does not export. */
async function samples() {
  await using file = await fs.promises.open(import.meta.filename)
  const [near, far] = duplexPair()
  const client = http2.connect('http://localhost', { createConnection: () => near })
  const server = http2.performServerHandshake(far)
  const request = client.request()
  const response = await new Promise((resolve) => server.once('stream', resolve))
  const watcher = fs.watch(import.meta.filename)
  return {
    FileHandle: file,
    FSWatcher: watcher,
    BigIntStats: await file.stat({ bigint: true }),
    Timeout: setTimeout(() => {}),
    Immediate: setImmediate(() => {}),
    ClientHttp2Session: client,
    ServerHttp2Session: server,
    ClientHttp2Stream: request,
    ServerHttp2Stream: response,
    Http2Server: http2.createServer(),
    Http2SecureServer: http2.createSecureServer(),
    RecordableHistogram: createHistogram(),
    IntervalHistogram: monitorEventLoopDelay(),
    LockManager: navigator.locks,
    SQLTagStore: new DatabaseSync(':memory:').createTagStore(),
    TracingChannel: tracingChannel('sample'),
  }
}

/** A module's getter loads its export. A class's getter needs an instance, so it stands for itself. */
function valueOf(holder, name) {
  const { get, value } = Object.getOwnPropertyDescriptor(holder, name)
  return modules.some(([, module]) => module === holder) ? holder[name] : (get ?? value)
}

function membersOf(owner, holder) {
  return Object.getOwnPropertyNames(holder)
    .filter((name) => !IGNORED.test(name))
    .map((name) => ({ owner, holder, name, value: valueOf(holder, name) }))
    .filter(({ name, value }) => Object(value) === value || name !== name.toUpperCase())
}

const exported = modules.flatMap(([owner, holder]) => membersOf(owner, holder))

/** By class or prototype: the first name under which it is found. */
const owners = new Map(modules.map(([, holder]) => [holder, undefined]))
for (const { owner, name, value } of exported) {
  if (!/^[A-Z]/.test(name) || value?.prototype === undefined) continue
  for (const holder of [value, value.prototype])
    owners.getOrInsert(holder, owner === 'globalThis' ? name : `${owner}.${name}`)
}
for (const [name, sample] of Object.entries(await samples())) owners.getOrInsert(Object.getPrototypeOf(sample), name)
// A base class that has no public name counts as a part of its first subclass.
for (const [holder, owner] of owners) {
  if (owner !== undefined) owners.getOrInsert(Object.getPrototypeOf(holder) ?? holder, owner)
}
const members = [...owners].flatMap(([holder, owner]) => (owner === undefined ? [] : membersOf(owner, holder)))

await import('rollcall/sim/node')
const listed = [...exported, ...members].map(({ owner, holder, name, value }) => ({
  owner,
  name,
  isReplaced: typeof value === 'function' && value !== valueOf(holder, name),
}))
process.stdout.write(JSON.stringify(listed), () => process.exit())
