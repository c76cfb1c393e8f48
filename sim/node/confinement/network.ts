/** Every connection, listener, datagram and DNS query starts in one of these functions. None of them is real for a program. */
import { ChildProcess } from 'node:child_process'
import dgram from 'node:dgram'
import dns from 'node:dns'
import http from 'node:http'
import net from 'node:net'
import tls from 'node:tls'
import { SimulationError } from '../../kernel/errors.ts'
import { checked } from '../../service/guard/patch.ts'
import { quietly } from '../../service/main-process.ts'
import { installPatch, presentNode, replace, type SimulatedNode } from '../answers.ts'
import { GLOBALS } from '../realms.ts'
import {
  directCallError,
  enterHost,
  isCalledByProgram,
  isEntering,
  isOnHostOfAnotherCopy,
  refuseDirectCall,
} from './direct.ts'
import { makerOf, UNKNOWN_HOST } from './objects.ts'
import { expectRun } from './waiting.ts'

type Fail = (error: Error) => unknown

const raise: Fail = (error) => {
  throw error
}
const reject: Fail = (error) => Promise.reject(error)

/** Must be called after these functions have their simulated forms. */
export function confineNetwork(): void {
  confine(net.Socket.prototype, 'connect', 'a TCP socket')
  for (const { Server } of [net, http, tls]) confine(Server.prototype, 'listen', 'a server')
  // An agent may have a real connection of the test's to spare.
  confine(http.Agent.prototype, 'addRequest', 'an HTTP request')
  for (const name of ['bind', 'bindSync', 'connect', 'connectSync', 'send'])
    confine(dgram.Socket.prototype, name, 'a UDP socket')
  for (const module of [dns, dns.promises]) {
    for (const holder of [module, module.Resolver.prototype]) {
      for (const name of Object.getOwnPropertyNames(holder).filter((each) => /^(?:lookup|resolve|reverse)/.test(each)))
        confine(holder, name, 'DNS', module === dns ? raise : reject)
    }
  }
  // Its failure on a host takes virtual time.
  confine(ChildProcess.prototype, 'spawn', 'a child process')
  confine(globalThis, 'fetch', 'fetch', reject)
  for (const name of ['WebSocket', 'EventSource', 'BoundSocket']) confineClass(name)
  followOpenSockets()
}

function confine(holder: object, name: string, api: string, fail: Fail = raise): void {
  replace(holder, name, (original, self, given) => {
    const present = presentNode()
    if (present === undefined ? isOnHostOfAnotherCopy() : !isEntering()) return Reflect.apply(original, self, given)
    const node = present ?? makerOf(self) ?? (isCalledByProgram() ? UNKNOWN_HOST : undefined)
    if (node === undefined) return Reflect.apply(original, self, given)
    if (node === UNKNOWN_HOST) return fail(directCallError(api))
    if (node.host.process.ended) return fail(endedError(node, api))
    expectRun(node.name, api)
    return enterHost(node, original, self, given)
  })
}

function endedError({ name }: SimulatedNode, api: string): Error {
  return new SimulationError(
    'SIMULATION_STATE',
    `code of ${name} used ${api} after its process had ended. Use sim.call() to reach a running process`,
  )
}

/** For a class whose constructor opens the socket. */
function confineClass(name: string): void {
  const classIn = (holder: object): { readonly prototype: object } | undefined =>
    quietly(() => Reflect.get(holder, name))
  const holders = [...GLOBALS, http, net].filter(classIn)
  const real = holders[0] && classIn(holders[0])
  if (real === undefined) return
  const confined = checked(real, () => refuseDirectCall(name))
  installPatch(real.prototype, 'constructor', confined)
  for (const holder of holders) if (classIn(holder) === real) installPatch(holder, name, confined)
}

/** Their handles are simulated already. */
function followOpenSockets(): void {
  const hostOf = (object: unknown): SimulatedNode | undefined => {
    const maker = presentNode() === undefined ? makerOf(object) : undefined
    return maker === UNKNOWN_HOST ? undefined : maker
  }
  for (const [prototype, name, api] of [
    [net.Socket.prototype, '_writeGeneric', 'a TCP socket'],
    [net.Server.prototype, 'close', 'a server'],
  ] as const) {
    replace(prototype, name, (original, self, given) => {
      const node = hostOf(self)
      if (node !== undefined) expectRun(node.name, api)
      return Reflect.apply(original, self, given)
    })
  }
  // Clients and agents connect again when a socket closes.
  replace(net.Socket.prototype, '_destroy', (original, self, given) => {
    const node = hostOf(self)
    return node?.host.process.ended === false
      ? enterHost(node, original, self, given)
      : Reflect.apply(original, self, given)
  })
}
