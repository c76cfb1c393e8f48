import type { GossipRing } from '../../../protocol/gossip/gossip.ts'
import type { LayerContext } from '../../../protocol/layer.ts'
import type { TokenBucket } from '../../../protocol/tools/bucket.ts'
import type { KeptBroadcasts } from './kept.ts'
import type { Speakers } from './speakers.ts'
import type { BroadcastEvent } from './commands.ts'
import type { Losses } from './losses.ts'

export interface BroadcastParts extends LayerContext<BroadcastEvent> {
  readonly speakers: Speakers
}

/** What the pieces of the broadcast protocol have in common. */
export interface SharedParts extends BroadcastParts {
  readonly kept: KeptBroadcasts
  readonly losses: Losses
  readonly ring: GossipRing
  /** The budget for sending and reading digests. */
  readonly comparing: TokenBucket
}
