/** Why a peer that is listed does not get its messages. */
export type StallCause =
  /** Nothing comes back, on any path. */
  | 'silent'
  /** Small datagrams are answered, but a large one is lost every time. */
  | 'large-datagrams'
  /** The peer has announced that its service is blocked. */
  | 'blocked'

/** The likely cause and its remedy, to follow a sentence that names the peer. */
export const STALL_ADVICE: Readonly<Record<StallCause, string>> = {
  silent:
    'nothing is received from it, directly or through a relay; check its event loop, that firewalls let UDP pass both ways, and that it has the same keys',
  'large-datagrams':
    'small datagrams reach it but large ones are lost; check the MTU of the path, which must carry packets of 1,280 bytes',
  blocked: 'its event loop is blocked; split up the blocking work there',
}
