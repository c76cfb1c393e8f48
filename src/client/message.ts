/** The argument of the `message` event. */
import type { Member } from './member.ts'

/** How a service has said something: to one member, to all, or as a question to either. */
export type MessageHow = 'send' | 'broadcast' | 'ask'

/** What another member's service has said. Frozen. `M` is the type of its metadata, `D` that of all that services say. */
export interface Message<M = unknown, D = unknown> {
  /** Who said it, as this member sees it now. */
  readonly from: Member<M>
  readonly data: D
  /** `send`: to this member alone. `broadcast`: to all. `ask`: a question to this member or to all, for {@link Message.reply}. */
  readonly how: MessageHow
  /**
   * Answers the question, at once or later; only the first answer counts. Takes what `send()` takes. If that cannot be sent, here is a
   * warning, and who has asked gets an error. Does nothing if this is no question.
   */
  readonly reply: Reply<D>
}

/** Declared as a method, as is `Admit`: otherwise `Cluster<Status, Note>` could not be passed where `Cluster` is expected. */
type Reply<D> = { reply(data: D): void }['reply']
