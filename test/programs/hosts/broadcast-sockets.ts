/** The UDP sockets of one host of the broadcast cases. They send broadcasts, so they run only in a namespace or the simulator. */
import dgram from 'node:dgram'
import { once } from 'node:events'

export const PORT = 9000

export interface SocketSetup extends Partial<Pick<dgram.SocketOptions, 'type' | 'reuseAddr' | 'ipv6Only'>> {
  readonly address?: string
  readonly port?: number
}

export type Command =
  | readonly ['open', label: string, setup: SocketSetup]
  | readonly ['allow', label: string, isAllowed: boolean]
  | readonly ['connect', label: string, address: string, port: number]
  | readonly ['send', label: string, address?: string]
  | readonly ['take']

export class Sockets {
  readonly #sockets = new Map<string, dgram.Socket>()
  /** The datagrams and errors since the last `take`. */
  readonly #events: string[] = []

  /** Resolves with the command's result, or with the code of its error. */
  async run(command: Command): Promise<unknown> {
    try {
      return (await this.#run(command)) ?? 'ok'
    } catch (error) {
      return (error as NodeJS.ErrnoException).code ?? String(error)
    }
  }

  async #run(command: Command): Promise<unknown> {
    if (command[0] === 'take') return this.#events.splice(0)
    if (command[0] === 'open') return this.#open(command[1], command[2])
    const socket = this.#sockets.get(command[1]) as dgram.Socket
    if (command[0] === 'allow') return socket.setBroadcast(command[2])
    await new Promise<void>((resolve, reject) => {
      const done = (error?: Error | null): void => (error ? reject(error) : resolve())
      if (command[0] === 'connect') socket.connect(command[3], command[2], done)
      else if (command[2] === undefined) socket.send('hello', done)
      else socket.send('hello', PORT, command[2], done)
    })
    return command[0] === 'connect' ? socket.address().address : undefined
  }

  async #open(label: string, { address, port = PORT, ...options }: SocketSetup): Promise<void> {
    const socket = dgram.createSocket({ type: 'udp4', ...options })
    this.#sockets.set(label, socket)
    await once(socket.bind(port, address), 'listening')
    socket.on('message', (_, from) => this.#events.push(`${label} from ${from.address}`))
    socket.on('error', ({ code }: NodeJS.ErrnoException) => this.#events.push(`${label} ${code}`))
  }
}
