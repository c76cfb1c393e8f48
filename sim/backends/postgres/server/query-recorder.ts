/** Pairs a connection's queries with their outcomes, for failure messages and reports. It only watches the wire. */
import { isUtf8 } from 'node:buffer'
import type { ClientLog } from '../../../service/backend-channel.ts'
import { withoutPasswords } from './passwords.ts'
import { afterString, CLIENT, type Message, parametersOf, problemOf, SERVER, stringAt, valuesAt } from './wire.ts'

const SHOWN_VALUES = 8
const SHOWN_CHARACTERS = 40

/** A Query, Bind or Sync that awaits its reply. */
interface Pending {
  readonly type: string
  readonly done?: (outcome: string) => void
}

export class QueryRecorder {
  readonly #log: ClientLog
  /** By name. Bound: the client's prepared statements. */
  readonly #texts = new Map<string, string>()
  /** Bound: the messages of one exchange and one chunk. */
  readonly #pending: Pending[] = []
  /** A statement that is recorded only if preparing it fails. */
  #unbound: string | undefined
  #lastRow: Buffer | undefined

  constructor(log: ClientLog) {
    this.#log = log
  }

  received({ type, body }: Message): void {
    if (type === CLIENT.query) this.#pending.push({ type, done: this.#record(stringAt(body)) })
    else if (type === CLIENT.sync) this.#pending.push({ type })
    else if (type === CLIENT.close && stringAt(body).startsWith('S')) this.#texts.delete(stringAt(body, 1))
    else if (type === CLIENT.parse) {
      this.#unbound = stringAt(body, afterString(body))
      this.#texts.set(stringAt(body), this.#unbound)
    } else if (type === CLIENT.bind) {
      const name = stringAt(body, afterString(body))
      const values = shown(parametersOf(body)).map((value, index) => `$${index + 1} = ${value}`)
      const sql = this.#texts.get(name) ?? `EXECUTE ${name}`
      this.#pending.push({ type, done: this.#record(values.length === 0 ? sql : `${sql} [${values.join(', ')}]`) })
      this.#unbound = undefined
    }
  }

  replied(reply: Message): void {
    const { type, body } = reply
    if (type === SERVER.row) this.#lastRow = body
    else if (type === SERVER.empty) this.#completed('empty')
    else if (type === SERVER.suspended) this.#completed('the first rows')
    else if (type === SERVER.complete) {
      const tag = stringAt(body)
      const onlyRow = tag.endsWith(' 1') ? this.#lastRow : undefined
      this.#completed(onlyRow === undefined ? tag : `${tag} (${shown(valuesAt(onlyRow)).join(', ')})`)
    } else if (type === SERVER.error) {
      const { code, message } = problemOf(reply)
      if (this.#pending[0]?.done === undefined && this.#unbound !== undefined)
        this.#pending.unshift({ type: CLIENT.bind, done: this.#record(this.#unbound) })
      this.#unbound = undefined
      this.#completed(`ERROR ${code} ${message}`)
    } else if (type === SERVER.ready) {
      while (this.#pending[0]?.type === CLIENT.bind) this.#completed('not run')
      this.#pending.shift()
    }
  }

  #record(sql: string): (outcome: string) => void {
    const text = withoutPasswords(sql)
    const done = this.#log.query(text)
    // A syntax error quotes the statement.
    return text === sql ? done : (outcome) => done(outcome.replace(/ at or near .*/s, ''))
  }

  /** A Query may have several statements, of which the last one counts. */
  #completed(outcome: string): void {
    this.#lastRow = undefined
    this.#pending[0]?.done?.(outcome)
    if (this.#pending[0]?.type === CLIENT.bind) this.#pending.shift()
  }
}

function shown(values: readonly (Buffer | null)[]): string[] {
  return values.slice(0, SHOWN_VALUES).map((value) => {
    if (value === null) return 'NULL'
    if (value.includes(0) || !isUtf8(value)) return `${value.length} bytes`
    const text = withoutPasswords(value.toString())
    return text.length > SHOWN_CHARACTERS ? `${text.slice(0, SHOWN_CHARACTERS)}...` : text
  })
}
