import type { MemoryBudget } from '../../protocol/tools/memory.ts'

const KIB = 1024
const MIB = 1024 * KIB

export const KEY_LIMIT: number = KIB

/** A string or byte array of 64 KiB, with its MessagePack header. */
export const VALUE_LIMIT: number = 64 * KIB + 5

/** What an entry counts against the two limits below, beyond its key and its value. */
export const ENTRY_OVERHEAD = 64

/** The entries of one member, and also one batch. */
export const MEMBER_LIMIT: number = 16 * MIB

/** The entries of all peers. Incomplete batches may take as much again. */
export const TOTAL_LIMIT: number = 256 * MIB

/** The memory that the decoded entries of all members may take. A large process has more than the budget's maximum. */
export function memoryLimit({ bytes, spareBytes }: MemoryBudget): number {
  return Math.max(bytes, Math.floor((2 * spareBytes) / 3))
}

/** A frame is full at this size. A peer gets no new batch while this much is unacknowledged. */
export const FRAME_BYTES: number = 16 * KIB

/** How much of a batch is queued at a time, and so how long it can delay the stream's other channels. */
export const WINDOW_BYTES: number = 128 * KIB

/** A snapshot replaces the changed keys once they outnumber the entries by this many. */
export const SPARE_CHANGES = 1024

/** After a batch, further changes collect for this long per peer, up to the limit. So an owner sends about 500 batches a second. */
export const PAUSE_MS_PER_PEER = 2
export const PAUSE_LIMIT_MS = 200

/** While anything is unacknowledged: how often refused writes are retried. */
export const CHECK_INTERVAL_MS = 1000

/** How long a reader waits before it fetches entries that it had to drop. */
export const REFETCH_MS = 30_000

/** While `synced()` waits: how often the missing peers are asked. */
export const SYNC_INTERVAL_MS = 500

/** `synced()` warns of a peer that has acknowledged sync requests for this long without sending a frame. */
export const STUCK_MS = 10_000
