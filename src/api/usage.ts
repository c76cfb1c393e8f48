/** How a port between threads recognizes what keeps the client's account of waiting messages up to date. */
import type { DirectEvent } from '../features/messaging/direct/commands.ts'
import { DIRECT } from '../features/messaging/direct/layer.ts'
import { costOf } from '../features/shared/streams/channel.ts'
import type { TopicsCommand } from '../features/topics/commands.ts'
import { TOPICS } from '../features/topics/layer.ts'

export type Publish = Extract<TopicsCommand, { type: 'publish' }>

/** Only the layer knows what a publish will take, so the client cannot charge it in advance. */
export function publishOf({
  layer,
  command,
}: {
  readonly layer: string
  readonly command: unknown
}): Publish | undefined {
  return layer === TOPICS.name && (command as TopicsCommand).type === 'publish' ? (command as Publish) : undefined
}

export function publishCost({ frame }: Publish): number {
  return costOf(frame)
}

/** Each such report replaces the one before it. */
export function isUsageReport({ layer, event }: { readonly layer: string; readonly event: unknown }): boolean {
  return layer === DIRECT.name && (event as DirectEvent).type === 'usage'
}
