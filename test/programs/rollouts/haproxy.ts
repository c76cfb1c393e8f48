/** HAProxy with its default checks, retries and connection reuse. It listens on Unix sockets, which reach into its namespace. */
import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { kill, launch } from '../../processes/launch.ts'
import { eventually } from '../hosts/waiting.ts'

/** In the CSV of `show stat`. */
const STATUS_COLUMN = 17

export class Haproxy implements AsyncDisposable {
  /** The path at which it takes requests. */
  readonly frontend: string
  readonly #stats: string
  readonly #child: ChildProcess

  constructor(namespace: string, folder: string, addresses: readonly string[]) {
    this.frontend = join(folder, 'http')
    this.#stats = join(folder, 'stats')
    const file = join(folder, 'haproxy.cfg')
    writeFileSync(file, this.#configuration(addresses))
    const words = ['netns', 'exec', namespace, 'haproxy', '-q', '-db', '-f', file]
    this.#child = launch('ip', words, { stdio: ['ignore', 'inherit', 'inherit'] })
  }

  async started(): Promise<void> {
    assert(await eventually(() => this.#rows().then(Boolean, () => false)), 'HAProxy did not start')
  }

  /** Whether that server gets requests, and has no failed check against it. */
  async isUp(address: string): Promise<boolean> {
    return (await this.#rows()).some((row) => row[1] === address && row[STATUS_COLUMN] === 'UP')
  }

  [Symbol.asyncDispose](): Promise<void> {
    return kill(this.#child)
  }

  async #rows(): Promise<string[][]> {
    const socket = connect(this.#stats)
    socket.write('show stat\n')
    return (await text(socket)).split('\n').map((line) => line.split(','))
  }

  /** The timeouts are those of Debian's configuration file. */
  #configuration(addresses: readonly string[]): string {
    return `global
  maxconn 400
  stats socket "${this.#stats}"
listen service
  bind "${this.frontend}"
  mode http
  timeout connect 5s
  timeout client 50s
  timeout server 50s
  balance roundrobin
  option httpchk GET /ready
${addresses.map((address) => `  server ${address} ${address}:8080 check`).join('\n')}
`
  }
}
