/** What a host sees of its machine: its own addresses, and fixed figures for an idle computer with one core. */
import { isIPv6 } from 'node:net'
import os from 'node:os'
import v8 from 'node:v8'
import workerThreads from 'node:worker_threads'
import { NETMASK, SUBNET_BITS } from '../../machine/subnets.ts'
import { SIGNAL_NUMBERS } from '../../process/signals.ts'
import { answer, presentNode, type SimulatedNode } from '../answers.ts'
import { replaceGetter } from '../patching.ts'

const KIB = 1024
const MIB = 1024 * KIB
const TOTAL_BYTES = 4096 * MIB
const FREE_BYTES = 3072 * MIB
const HEAP_LIMIT_BYTES = 2048 * MIB

export const MEMORY: Readonly<NodeJS.MemoryUsage> = {
  rss: 64 * MIB,
  heapTotal: 32 * MIB,
  heapUsed: 16 * MIB,
  external: 2 * MIB,
  arrayBuffers: MIB,
}

export function patchSystem(): void {
  patchMachine()
  patchConventions()
  patchUsage()
  patchHeap()
  patchThreadIdentity()
}

function patchMachine(): void {
  answer(os, 'networkInterfaces', networkInterfaces)
  answer(os, 'totalmem', () => TOTAL_BYTES)
  answer(os, 'freemem', () => FREE_BYTES)
  answer(os, 'loadavg', () => [0, 0, 0])
  answer(os, 'availableParallelism', () => 1)
  const navigator = Object.getPrototypeOf(Reflect.get(globalThis, 'navigator') ?? {}) as object
  replaceGetter(navigator, 'hardwareConcurrency', (_, real) => (presentNode() === undefined ? real() : 1))
  answer(os, 'getPriority', () => 0)
  answer(os, 'uptime', (node) => node.now() / 1000)
  answer(os, 'cpus', (node) => [
    { model: 'Simulated CPU', speed: 3000, times: { user: 0, nice: 0, sys: 0, idle: Math.floor(node.now()), irq: 0 } },
  ])
  // Node lets these functions stand for their results in a template string.
  for (const name of ['availableParallelism', 'freemem', 'hostname', 'totalmem', 'uptime'] as const) {
    Reflect.set(os[name], Symbol.toPrimitive, () => os[name]())
  }
}

/**
 * A host follows Linux on every platform. `process.platform` and `node:path` stay real, because programs need them to find
 * real files and native addons.
 */
function patchConventions(): void {
  replaceGetter(os, 'EOL', (_, real) => (presentNode() === undefined ? real() : '\n'))
  replaceGetter(os.constants, 'signals', (_, real) => (presentNode() === undefined ? real() : SIGNAL_NUMBERS))
}

function networkInterfaces({ host }: SimulatedNode): Record<string, object[]> {
  const { addresses, number } = host.process.machine
  const networks = [...new Set(addresses.map(({ network }) => network))]
  const loopback = { mac: '00:00:00:00:00:00', internal: true }
  const interfaces: Record<string, object[]> = {
    lo: [
      { address: '127.0.0.1', netmask: '255.0.0.0', family: 'IPv4', ...loopback, cidr: '127.0.0.1/8' },
      {
        address: '::1',
        netmask: 'ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff',
        family: 'IPv6',
        ...loopback,
        cidr: '::1/128',
        scopeid: 0,
      },
    ],
  }
  for (const [index, network] of networks.entries()) {
    const mac = Buffer.of(2, 0, index, number >> 16, number >> 8, number)
      .toString('hex')
      .replace(/..(?!$)/g, '$&:')
    interfaces[`eth${index}`] = addresses
      .filter((each) => each.network === network)
      .map((each) => external(each.host, mac))
  }
  return interfaces
}

function external(address: string, mac: string): os.NetworkInterfaceInfo {
  return isIPv6(address)
    ? {
        address,
        netmask: 'ffff:ffff:ffff:ffff::',
        family: 'IPv6',
        mac,
        internal: false,
        cidr: `${address}/64`,
        scopeid: 0,
      }
    : { address, netmask: NETMASK, family: 'IPv4', mac, internal: false, cidr: `${address}/${SUBNET_BITS}` }
}

/** Code takes no virtual time, so it uses no CPU. */
function patchUsage(): void {
  answer(process.memoryUsage, 'rss', () => MEMORY.rss)
  answer(process, 'memoryUsage', () => ({ ...MEMORY }))
  answer(process, 'availableMemory', () => FREE_BYTES)
  answer(process, 'constrainedMemory', () => 0)
  patchFigures(process, 'cpuUsage')
  patchFigures(process, 'threadCpuUsage')
  patchFigures(process, 'resourceUsage', { maxRSS: MEMORY.rss / KIB })
  answer(process, 'getActiveResourcesInfo', ({ sockets }) => Array.from(sockets, () => 'TCPSocketWrap'))
  answer(process, '_getActiveHandles', ({ sockets }) => [...sockets])
  answer(process, '_getActiveRequests', () => [])
}

function patchHeap(): void {
  const { heapTotal, heapUsed } = MEMORY
  patchFigures(v8, 'getHeapCodeStatistics')
  patchFigures(v8, 'getHeapStatistics', {
    total_heap_size: heapTotal,
    total_physical_size: heapTotal,
    total_available_size: HEAP_LIMIT_BYTES - heapUsed,
    used_heap_size: heapUsed,
    heap_size_limit: HEAP_LIMIT_BYTES,
    external_memory: MEMORY.external,
    number_of_native_contexts: 1,
  })
  answer(v8, 'getHeapSpaceStatistics', () =>
    ['new_space', 'old_space'].map((name) => ({
      space_name: name,
      space_size: heapTotal / 2,
      space_used_size: heapUsed / 2,
      space_available_size: (heapTotal - heapUsed) / 2,
      physical_space_size: heapTotal / 2,
    })),
  )
}

/** The function validates its arguments and returns the fields of this version of Node: zero, except for `figures`. */
function patchFigures(holder: object, name: string, figures: Readonly<Record<string, number>> = {}): void {
  answer(holder, name, (_, given, __, original) => {
    return Object.fromEntries(Object.keys(original(...given) as object).map((field) => [field, figures[field] ?? 0]))
  })
}

/** A host has no parent thread, even when a swarm or a test runner puts the simulation in a worker. */
function patchThreadIdentity(): void {
  for (const [name, simulated] of Object.entries({ parentPort: null, workerData: null })) {
    let real: unknown = Reflect.get(workerThreads, name)
    Object.defineProperty(workerThreads, name, {
      get: () => (presentNode() === undefined ? real : simulated),
      set: (value: unknown) => {
        real = value
      },
    })
  }
}
