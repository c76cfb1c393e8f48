import type { BroadcastCommand, BroadcastEvent } from '../broadcast/commands.ts'
import type { DirectCommand, DirectEvent } from '../direct/commands.ts'

export type MessagingCommand = DirectCommand | { readonly type: 'broadcast'; readonly command: BroadcastCommand }

export type MessagingEvent = DirectEvent | { readonly type: 'broadcast'; readonly event: BroadcastEvent }
