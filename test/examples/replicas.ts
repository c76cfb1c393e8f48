/** Real processes of an example that has a member and an HTTP server, on loopback. */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { connect } from 'node:net'
import { expect, onTestFinished, vi } from 'vitest'
import { ORDINARY_KEY, podName } from '../ordinary.ts'
import { kill, launch } from '../processes/launch.ts'
import { freePort } from '../readme/programs.ts'

const HOST = '127.0.0.1'

/** The limit only catches a hang. */
export const eventually = (check: () => unknown) => vi.waitFor(check, { timeout: 90_000, interval: 100 })

export interface Replica {
  readonly process: ChildProcess
  /** For both UDP and HTTP. */
  readonly port: number
  /** Its requests that have not been answered. */
  readonly open: Set<Promise<unknown>>
}

/** Create it inside a test: its processes are killed when that test ends. */
export class Replicas {
  /** Those that take requests. */
  serving: readonly Replica[] = []
  stdout = ''
  stderr = ''
  readonly #entry: string
  readonly #env: object
  #seeds = ''
  #started = 0
  #requests = 0

  constructor(entry: string, env: object) {
    this.#entry = entry
    this.#env = env
  }

  /** The first two are the seeds. */
  async start(count: number): Promise<void> {
    const first = await freePort(count)
    const ports = Array.from({ length: count }, (_, index) => first + index)
    this.#seeds = ports
      .slice(0, 2)
      .map((port) => `${HOST}:${port}`)
      .join()
    await Promise.all(ports.map((port) => this.#add(port)))
  }

  /** Replaces each process in turn, under a new name. Like a balancer, it first stops sending requests there. */
  async deploy(afterEach: () => Promise<unknown>): Promise<void> {
    for (const replica of this.serving) {
      this.serving = this.serving.filter((other) => other !== replica)
      await Promise.allSettled(replica.open)
      replica.process.kill('SIGTERM')
      const [code, signal] = await once(replica.process, 'close')
      expect(code === 0 || signal === 'SIGTERM', this.stderr).toBe(true)
      await this.#add(replica.port)
      await afterEach()
    }
  }

  /** Goes to each process in turn, unless one is given. Resolves with the status and the body. */
  request(path: string, init?: RequestInit, replica = this.serving[this.#requests++ % this.serving.length]) {
    const reply = fetch(`http://${HOST}:${replica.port}${path}`, { ...init, headers: { connection: 'close' } })
      .then(async (response) => ({ status: response.status, body: (await response.text()).trim() }))
      .finally(() => replica.open.delete(reply))
    replica.open.add(reply)
    return reply
  }

  async #add(port: number): Promise<void> {
    const member = { NAME: podName(this.#started++), ROLLCALL_SEEDS: this.#seeds, ROLLCALL_KEY: ORDINARY_KEY }
    const env = { ...member, HOST, UDP_PORT: String(port), HTTP_PORT: String(port), ...this.#env }
    const child = launch(process.execPath, [this.#entry], { env })
    onTestFinished(() => kill(child))
    child.stdout.on('data', (part) => (this.stdout += part))
    child.stderr.on('data', (part) => (this.stderr += part))
    await eventually(async () => {
      const socket = connect(port, HOST)
      await once(socket, 'connect').catch(() => expect.fail(`it does not listen: ${this.stderr}`))
      socket.destroy()
    })
    this.serving = [...this.serving, { process: child, port, open: new Set() }]
  }
}
