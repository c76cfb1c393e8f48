/** The feature bits in a member's claim. They are part of the wire format, so a bit is never reused. 0x40 and 0x80 are the core's. */
export const FEATURES = {
  streams: 0x1,
  topics: 0x2,
  lease: 0x4,
  presence: 0x8,
  relay: 0x10,
  runs: 0x20,
  evidence: 0x100,
} as const

/**
 * Marks a member of release 0.4 or later, for what came without a bit of its own: direct messages that hold more than
 * plain data, and replies to presence's sync requests. Every such member is also a relay.
 */
export const SINCE_0_4: number = FEATURES.relay
