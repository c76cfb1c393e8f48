/** Tells the operator about a peer that is set aside although its member answers, which no event would show. */
import type { Warnings } from '../../runtime/warnings.ts'
import { setAsideWarning, type Target } from './errors.ts'

export interface ReportContext {
  readonly warnings: Pick<Warnings, 'warn'>
  /** Probes a member, and resolves with whether it has answered. */
  readonly answersProbe: (name: string) => Promise<boolean>
}

export class SetAsideReport {
  readonly #context: ReportContext
  readonly #target: Target
  /** The error that has set the peer aside, until a warning has reported it. */
  #unreported: { readonly error: unknown } | undefined

  constructor(context: ReportContext, target: Target) {
    this.#context = context
    this.#target = target
  }

  onSetAside(error: unknown): void {
    this.#unreported = { error }
    void this.#probe()
  }

  onFailedTrial(): void {
    void this.#probe()
  }

  /** Checks are frequent, so they cause a probe only while the warning is due. */
  onFailedCheck(): void {
    if (this.#unreported !== undefined) void this.#probe()
  }

  /** The peer has recovered, or gone. */
  cancel(): void {
    this.#unreported = undefined
  }

  /** The probe also speeds up the removal of a dead peer. */
  async #probe(): Promise<void> {
    const { answersProbe, warnings } = this.#context
    const { name, endpoint } = this.#target
    const hasAnswered = await answersProbe(name)
    const unreported = this.#unreported
    if (!hasAnswered || unreported === undefined) return
    this.#unreported = undefined
    warnings.warn({ kind: 'pool-set-aside', about: `${name} ${endpoint}` }, () =>
      setAsideWarning(this.#target, unreported.error),
    )
  }
}
