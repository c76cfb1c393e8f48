import { type Holdings, type Id, indexIn, type KeyList, NO_HOLDINGS } from './keys.ts'

interface Request {
  readonly round: number
  readonly wanted: Set<Id>
  readonly taken: ReadonlySet<Id>
}

/** What this member and one peer have told each other about the tasks of one name. A removal forgets all of it. */
export class Peer {
  readonly listing: number
  readonly name: string
  readonly ownSession: number
  /** Undefined until its first statement. */
  session: number | undefined
  /** It is owed a statement. */
  isDue = true
  /** The serial of the statement that is on its way. The next one waits for it. */
  sending: number | undefined

  /** It has confirmed all keys, by being no host. */
  isIdle = false
  /** Its own serials: of its latest statement as a host, and of its latest ack as none. They can arrive in any order. */
  hostAt = 0
  idleAt = 0

  /** That of its list. 0 if it takes no keys, and undefined while that is unknown. */
  digest: number | undefined
  /** The latest of its lists that this member could make out. */
  list: KeyList | undefined
  /** The list in the latest statement to it. */
  told: KeyList | undefined
  /** Whether it has asked for the whole list, and whether it has been asked. */
  needsList = false
  isAsked = false

  /** It runs 0.20, which declares nothing. */
  isOld = false
  weight = 1
  /** Since when it has declared that most of its tasks do not fail. Undefined while they do. */
  fitSince: number | undefined
  /** The latest of its holdings that this member could make out, and whether there are later ones. */
  holdings: Holdings = NO_HOLDINGS
  lacksHoldings = false
  /** The holdings in the latest statement to it. */
  toldHoldings: Holdings = NO_HOLDINGS

  /** Among how many hosts this member has run keys without its consent, and whether that has been compared with its own count. */
  ownSide = 0
  hasCompared = false

  /** Its answers count from this serial on. */
  validFrom: number
  /** The round that it was sent last, and the one that it has answered. */
  round = 0
  answered = 0
  /** Of this member's claims: those that it has refused, and those that it was told to stop. Bound: the keys, as below. */
  refused: ReadonlySet<Id> = new Set()
  toldToStop: ReadonlySet<Id> = new Set()

  /** Of its claims: their round, those that this member has yet to confirm, and those that it is to stop. */
  request: Request = noRequest()

  constructor(listing: number, name: string, serial: number) {
    this.listing = listing
    this.name = name
    this.ownSession = this.validFrom = serial
  }

  /** It has a list that this member has yet to make out. */
  get lacksList(): boolean {
    return Boolean(this.digest) && this.list?.digest !== this.digest
  }

  /** Whether this member knows which keys it takes, and which it has. */
  get isKnown(): boolean {
    return this.digest === 0 || (this.digest !== undefined && !this.lacksList && !this.lacksHoldings)
  }

  hasSet(id: Id): boolean {
    return this.list !== undefined && indexIn(this.list.ids, id) >= 0
  }

  /** This member has changed something that all peers must know. One that has sent nothing does not use these tasks. */
  notify(): void {
    this.isDue ||= this.session !== undefined
  }

  /** It knows nothing of this member. If it has removed this member, it may have started any key. */
  onSession(session: number, serial: number): void {
    this.session = session
    this.told = undefined
    this.toldHoldings = NO_HOLDINGS
    this.hasCompared = false
    this.request = noRequest()
    this.askAgain(serial)
  }

  /** Nothing that it has confirmed so far counts any more. */
  askAgain(serial: number): void {
    this.validFrom = serial
    this.round = this.answered = 0
    this.refused = new Set()
    this.isIdle = false
    this.isDue = true
  }

  /** It holds no key, and will ask this member before it starts one. */
  onIdle(): void {
    this.isIdle = this.hasCompared = true
    this.digest = 0
    this.list = undefined
    this.refused = new Set()
    this.request.wanted.clear()
  }
}

function noRequest(): Request {
  return { round: 0, wanted: new Set(), taken: new Set() }
}
