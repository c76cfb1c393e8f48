/** The layers that every member runs, each after those that it builds on. */
import type { LayerDefinition } from '../protocol/layer.ts'
import { KindTable } from '../wire/kinds.ts'
import type { BroadcastMessage } from './broadcast/codec.ts'
import type { DirectMessage } from './direct/legacy/codec.ts'
import type { LeaseMessage } from './lease/codec.ts'
import { LEASE } from './lease/layer.ts'
import { MESSAGING } from './messaging/layer.ts'
import { PRESENCE } from './presence/layer.ts'
import type { StreamMessage } from './streams/codec.ts'
import { STREAMS } from './streams/layer.ts'
import { TOPICS } from './topics/layer.ts'

declare module '../protocol/types.ts' {
  interface LayerMessages {
    readonly lease: LeaseMessage
    readonly messaging: DirectMessage | BroadcastMessage
    readonly streams: StreamMessage
  }
}

export const LAYERS: readonly LayerDefinition[] = [STREAMS, MESSAGING, TOPICS, LEASE, PRESENCE]

/** The message kinds of the core and of these layers. */
export const KINDS: KindTable = new KindTable(LAYERS)
