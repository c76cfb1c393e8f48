/**
 * Warns if a program has wrapped a method of Node's classes, as tracers do. All processes share those classes, so the wrapper goes on
 * to run for other hosts and in later runs, with the state of the process that installed it.
 */
import dgram from 'node:dgram'
import dns from 'node:dns'
import { EventEmitter } from 'node:events'
import fs from 'node:fs'
import http from 'node:http'
import https from 'node:https'
import net from 'node:net'
import { types } from 'node:util'
import { packageOf } from '../../service/guard/caller.ts'
import { isLayer } from '../../service/guard/patch.ts'
import { warnOnce } from '../../service/guard/warn.ts'
import { checkAfterRuns } from '../../service/guard/watch.ts'
import { isPatch } from '../answers.ts'
import { scripts } from '../modules/scripts.ts'

/** Where tracers attach. A base class comes before the classes that inherit its methods. */
const WATCHED: readonly (readonly [path: string, holder: object, names: string])[] = [
  ['Promise.prototype', Promise.prototype, 'then'],
  ['EventEmitter.prototype', EventEmitter.prototype, 'emit on addListener'],
  ['net.Socket.prototype', net.Socket.prototype, 'emit connect write end'],
  ['net.Server.prototype', net.Server.prototype, 'emit listen _listen2'],
  ['http.Server.prototype', http.Server.prototype, 'emit on listen'],
  ['https.Server.prototype', https.Server.prototype, 'emit on listen'],
  ['http.IncomingMessage.prototype', http.IncomingMessage.prototype, 'emit'],
  ['http.ServerResponse.prototype', http.ServerResponse.prototype, 'emit setHeader writeHead write end'],
  ['http.ClientRequest.prototype', http.ClientRequest.prototype, 'emit write end'],
  ['http.Agent.prototype', http.Agent.prototype, 'addRequest createConnection'],
  ['dgram.Socket.prototype', dgram.Socket.prototype, 'emit send'],
  ['dns.Resolver.prototype', dns.Resolver.prototype, 'resolve'],
  ['dns.promises', dns.promises, 'lookup'],
  ['fs.promises', fs.promises, 'open readFile writeFile'],
]

const METHODS = WATCHED.flatMap(([path, holder, names]) => names.split(' ').map((name) => ({ path, holder, name })))
const seen = new WeakSet<object>()

export function watchSharedClasses(): void {
  // No program has been loaded yet, so this only records what is there.
  checkSharedClasses()
  checkAfterRuns(checkSharedClasses)
}

export function checkSharedClasses(): void {
  for (const { path, holder, name } of METHODS) {
    const method: unknown = Reflect.get(holder, name)
    if (typeof method !== 'function' || seen.has(method)) continue
    seen.add(method)
    const author = authorOf(method)
    if (author === undefined) continue
    warnOnce(
      `classes patched by ${author}`,
      `${author} replaced ${path}.${name}, which all hosts and later runs share, so runs may affect each other and not repeat. ` +
        'Do not start tracers or other instrumentation in simulations.',
    )
  }
}

/** Undefined unless the function comes from a program: the test may patch what it likes. */
function authorOf(method: object): string | undefined {
  if (scripts.size === 0 || isPatch(method) || isLayer(method) || Reflect.get(method, 'mock') !== undefined)
    return undefined
  // A proxy has no source text.
  if (types.isProxy(method)) return 'A program or the test'
  const text = Function.prototype.toString.call(method)
  const script = scripts.values().find(({ body, source }) => !source.isOfTest && body.includes(text))
  if (script === undefined) return undefined
  const file = script.source.filename
  const name = packageOf(file)
  return name === undefined ? file : `The package ${name}`
}
