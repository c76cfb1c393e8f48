/** Tells the layer which peers the view hides, since the user's options run only on this side of the port. */
import type { Client, ClientContext, ClientDefinition } from '../../client/client.ts'
import type { PeerEvent } from '../../../protocol/outbox.ts'
import { EVIDENCE, type EvidenceCommand } from './layer.ts'

type Context = Pick<ClientContext<unknown, EvidenceCommand>, 'view' | 'post'>

export class EvidenceClient implements Client<unknown> {
  readonly #context: Context
  /** The names that the layer has as hidden. Bound: the members. */
  readonly #reported = new Set<string>()

  constructor(context: Context) {
    this.#context = context
  }

  onPeer({ claim: { name } }: PeerEvent): void {
    const option = this.#context.view.hidden.get(name)
    if (option !== undefined) this.#reported.add(name)
    else if (!this.#reported.delete(name)) return
    this.#context.post({ name, option })
  }
}

export const EVIDENCE_CLIENT: ClientDefinition<EvidenceClient> = {
  layer: EVIDENCE,
  create: (context) => new EvidenceClient(context),
}
