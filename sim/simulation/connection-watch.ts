/** Records what becomes of the TCP connections of one machine, under the names that the user knows. */
import { addressText, isLoopback } from '../../src/protocol/types.ts'
import type { Journal } from '../kernel/journal.ts'
import type { Machine } from '../machine/machine.ts'
import type { Ends, EndStall, Stall, TcpWatch } from '../machine/tcp-watch.ts'
import type { Network } from '../network/network.ts'
import type { Connections } from '../record/connections.ts'
import type { History } from '../report/history.ts'
import { durationText } from '../report/words.ts'

const PREVIEW_BYTES = 60

const FAILURES: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'refused',
  ECONNRESET: 'reset',
  ETIMEDOUT: 'timed out',
}

/** What waits, and how the wait ends well. */
const STALLS: Readonly<Record<Stall['of'], readonly [subject: string, success: string]>> = {
  connect: ['connect to', 'established'],
  send: ['data to', 'delivered'],
  write: ['data to', 'sent'],
  read: ['data from', 'read'],
}

export class ConnectionWatch implements TcpWatch {
  readonly #machine: Machine
  readonly #network: Network
  readonly #journal: Journal
  readonly #connections: Connections
  readonly #history: History
  /** Who last had each address, since a refusal can arrive after its host has moved. Bound: the addresses of the run. */
  readonly #names = new Map<string, string>()

  constructor(machine: Machine, network: Network, journal: Journal, connections: Connections, history: History) {
    this.#machine = machine
    this.#network = network
    this.#journal = journal
    this.#connections = connections
    this.#history = history
  }

  connected(ends: Ends): void {
    this.#connections.count(this.#peerOf(ends), 'accepted')
  }

  failed(ends: Ends, code: string, wasOpen: boolean): void {
    if (wasOpen) this.#connections.broken++
    const peer = this.#peerOf(ends)
    if (code === 'ECONNREFUSED' && ends.listeningPort === undefined) this.#connections.count(peer, 'refused')
    this.#noteFailure(
      `TCP connection ${ends.listeningPort === undefined ? 'to' : 'from'} ${peer}`,
      FAILURES[code] ?? code,
    )
  }

  unresolved(name: string): void {
    this.#connections.count(name, 'refused')
    this.#noteFailure(`host name ${JSON.stringify(name)}`, 'does not resolve')
  }

  stalled(ends: Ends, { of, sinceMs, bytes }: Stall): EndStall {
    const { name, number } = this.#machine
    const [subject, success] = STALLS[of]
    const what = `TCP ${subject} ${this.#peerOf(ends)}`
    const preview = previewOf(bytes)
    const mark = this.#history.application.begin('stall', number, sinceMs, `${what} stalls${preview}`)
    // The end of a wait for the process is known at once, and one line says it all.
    if (of === 'connect' || of === 'send')
      this.#journal.note('stall', name, what, `stalls${preview}`, `${name} ${what}`, sinceMs)
    this.#connections.stalled++
    return (outcome, bytesBehind) => {
      this.#connections.stalled--
      const { nowMs } = this.#history
      const behind = bytesBehind > 0 ? ` (and ${bytesBehind} bytes behind it)` : ''
      const detail = `${outcome === 'delivered' ? success : outcome} after a stall of ${durationText(nowMs - sinceMs)}${preview}${behind}`
      mark.toMs = nowMs
      mark.words = `${what} ${detail}`
      this.#journal.note('stall', name, what, detail, `${name} ${what} ${outcome}`)
    }
  }

  #noteFailure(what: string, detail: string): void {
    const { name, number } = this.#machine
    const words = `${what} ${detail}`
    this.#history.application.mark('connection', number, this.#history.nowMs, words)
    this.#journal.note('connection', name, what, detail, words)
  }

  /** Such as `db:5432`. A client's own port says nothing, so it is named by the port that it connected to. */
  #peerOf({ remote, listeningPort }: Ends): string {
    const [only, other] = isLoopback(remote.host) ? [] : this.#network.at(this.#machine, remote.host)
    if (only !== undefined) this.#names.set(remote.host, only.name)
    const name = other === undefined ? this.#names.get(remote.host) : undefined
    if (listeningPort !== undefined) return `${name ?? remote.host} (client of port ${listeningPort})`
    return name === undefined ? addressText(remote) : `${name}:${remote.port}`
  }
}

/** The printable start of the data, which in most protocols names the command. */
function previewOf(bytes: Uint8Array): string {
  const start = String.fromCharCode(...bytes.subarray(0, PREVIEW_BYTES))
  const printable = start.replaceAll(/[^!-~]+/g, ' ').trim()
  return printable === '' ? '' : `: ${printable}${bytes.length > PREVIEW_BYTES ? '…' : ''}`
}
