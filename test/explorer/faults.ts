/** What can go wrong when a packet is sent: with the packet, with its link, or with the process at either end. */
import type { PacketVerdict } from '../../sim/index.ts'
import type { World } from './world.ts'

export interface Packet {
  /** Counts from the beginning of the operation. */
  readonly number: number
  readonly at: number
  readonly from: string
  readonly to: string
  readonly kind: string | undefined
}

export interface Fault {
  /**
   * Undefined if the fault would change nothing at this packet. Otherwise a key: faults with the same key give the same
   * run, so only one of them is played.
   */
  readonly effect: (world: World, packet: Packet) => string | undefined
  readonly inject: (world: World, packet: Packet) => PacketVerdict | void
}

/** The longest stall that guarantees.md lets a member survive. */
function briefMs({ bounds, roundTripMs }: World): number {
  return bounds.toleratedStallMs - 2 * roundTripMs
}

/** Long enough for a removal. */
function longMs({ bounds, setUp }: World): number {
  return 2 * bounds.toleratedStallMs + setUp.probeIntervalMs
}

function onPacket(name: string, inject: Fault['inject']): Fault {
  return { inject, effect: (world, { number, to }) => (world.silentHosts.has(to) ? undefined : `${name} ${number}`) }
}

/** A seed's packets to itself pass no link. */
function onLink(name: string, inject: Fault['inject']): Fault {
  const { effect } = onPacket(name, inject)
  return { inject, effect: (world, packet) => (packet.from === packet.to ? undefined : effect(world, packet)) }
}

/** Only a probe notices a closed port. Gossip or a ballot to one has the same effect whether it arrives or not. */
function unlessUnread({ effect, inject }: Fault): Fault {
  const isUnread = (world: World, { to, kind = '' }: Packet): boolean =>
    /^(?:gossip|lease)/.test(kind) && !world.hasProcess(to)
  return { inject, effect: (world, packet) => (isUnread(world, packet) ? undefined : effect(world, packet)) }
}

function lose(world: World, { from, to, at }: Packet): PacketVerdict {
  world.packets.lost++
  world.linkFaults.push({ ends: [from, to], from: at, until: at })
  return 'drop'
}

function delay(world: World, { from, to, at }: Packet, delayMs: number): PacketVerdict {
  world.packets.delayed++
  world.linkFaults.push({ ends: [from, to], from: at, until: at })
  world.after(delayMs)
  return { delayMs }
}

interface HostFault {
  readonly applies: (world: World, host: string) => boolean
  /** The process finishes its turn first, so all packets of that turn give the same run. */
  readonly waitsForTurn?: boolean
  readonly inject: (world: World, host: string) => void
}

const always = (): boolean => true
const hasProcess = (world: World, host: string): boolean => world.hasProcess(host)

const HOST_FAULTS = {
  crash: { applies: hasProcess, inject: (world, host) => world.crash(host) },
  vanish: { applies: (world, host) => !world.silentHosts.has(host), inject: (world, host) => world.vanish(host) },
  restart: { applies: always, inject: (world, host) => world.restart(host) },
  move: { applies: always, inject: (world, host) => world.restart(host, { newAddress: true }) },
  leave: {
    applies: (world, host) => hasProcess(world, host) && world.processOn(host).leftAt === undefined,
    waitsForTurn: true,
    inject: (world, host) => world.leave(host),
  },
  stall: { applies: hasProcess, waitsForTurn: true, inject: (world, host) => world.stall(host, briefMs(world)) },
  freeze: { applies: hasProcess, waitsForTurn: true, inject: (world, host) => world.stall(host, longMs(world)) },
} as const satisfies Record<string, HostFault>

function atEnd(end: 'from' | 'to', name: string, { applies, waitsForTurn, inject }: HostFault): Fault {
  return {
    inject: (world, packet) => inject(world, packet[end]),
    effect(world, { [end]: host, at, number }) {
      return applies(world, host) ? `${name} ${host} ${waitsForTurn ? `at ${at}` : number}` : undefined
    },
  }
}

const NETWORK_FAULTS = {
  drop: unlessUnread(onPacket('drop', lose)),
  /** The packet arrives just after a handshake has repeated it. */
  slow: onPacket('slow', (world, packet) => delay(world, packet, 1.2 * world.setUp.requestTimeoutMs)),
  late: onPacket('late', (world, packet) => delay(world, packet, longMs(world))),
  duplicate: unlessUnread(onLink('duplicate', (world, { from, to }) => world.duplicate(from, to))),
  cut: onLink('cut', (world, { from, to }) => world.cut(from, to, longMs(world))),
}

export type FaultName = keyof typeof NETWORK_FAULTS | `${keyof typeof HOST_FAULTS}-${'from' | 'to'}`

export const FAULTS = {
  ...NETWORK_FAULTS,
  ...Object.fromEntries(
    Object.entries(HOST_FAULTS).flatMap(([name, fault]) =>
      (['from', 'to'] as const).map((end) => [`${name}-${end}`, atEnd(end, name, fault)]),
    ),
  ),
} as Readonly<Record<FaultName, Fault>>
