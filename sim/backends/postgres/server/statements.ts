/** Prepared statements. Each gets a unique name in PGlite's session, even the unnamed one, which outlasts a turn too. */
import type { Engine } from './engine.ts'
import { afterString, CLIENT, type Message, messageOf, SERVER, stringAt } from './wire.ts'

/** Describe and Close start with this byte if they mean a statement, and not a portal. */
const STATEMENT = 'S'

export class SharedStatements {
  readonly #engine: Engine
  /** Bound: emptied after each exchange. */
  readonly #unused: string[] = []
  #count = 0

  constructor(engine: Engine) {
    this.#engine = engine
  }

  newName(name: string): string {
    return `${++this.#count}:${name}`
  }

  drop(unique: string): void {
    this.#unused.push(unique)
  }

  /** Needs the turn, between two exchanges. */
  closeUnused(): void {
    for (const unique of this.#unused.splice(0))
      this.#engine.execute(messageOf(CLIENT.close, `${STATEMENT}${unique}\0`))
  }
}

/** A client's message as PGlite gets it. */
export interface Request extends Message {
  readonly statement?: { readonly name: string; readonly unique: string }
}

export class Statements {
  readonly #shared: SharedStatements
  /** By the client's name. Bound: those that it has not closed. */
  readonly #unique = new Map<string, string>()
  /** Closed or replaced, but the transaction may have to repeat them. Bound: its steps. */
  readonly #retired = new Set<string>()

  constructor(shared: SharedStatements) {
    this.#shared = shared
  }

  translate(message: Message): Request {
    const { type, body } = message
    const offset = nameOffset(message)
    if (offset === undefined) return message
    const name = stringAt(body, offset)
    if (type === CLIENT.close || (type === CLIENT.parse && name === '')) this.close(name)
    const unique = this.#unique.get(name) ?? (type === CLIENT.parse ? this.#shared.newName(name) : undefined)
    if (unique === undefined) return message
    return {
      ...messageOf(type, body.subarray(0, offset), `${unique}\0`, body.subarray(afterString(body, offset))),
      statement: { name, unique },
    }
  }

  answered({ statement }: Request, replies: readonly Message[]): void {
    if (statement !== undefined && replies.some(({ type }) => type === SERVER.parsed))
      this.#unique.set(statement.name, statement.unique)
  }

  /** Returns whether the client had it. */
  close(name: string): boolean {
    const unique = this.#unique.get(name)
    if (unique !== undefined) this.#retired.add(unique)
    return this.#unique.delete(name)
  }

  closeAll(): void {
    for (const name of this.#unique.keys()) this.close(name)
  }

  /** `needed` has unique names. */
  dropRetired(needed?: ReadonlySet<string>): void {
    for (const unique of this.#retired) {
      if (needed?.has(unique) === true) continue
      this.#retired.delete(unique)
      this.#shared.drop(unique)
    }
  }
}

function nameOffset({ type, body }: Message): number | undefined {
  if (type === CLIENT.parse) return 0
  if (type === CLIENT.bind) return afterString(body)
  const hasTarget = type === CLIENT.describe || type === CLIENT.close
  return hasTarget && body.toString('latin1', 0, 1) === STATEMENT ? 1 : undefined
}
