/** The service beside each member, on real and on simulated hosts. It echoes TCP and UDP, and calls its peers on command. */
import dgram from 'node:dgram'
import net from 'node:net'
import type { Cluster } from '../../../../src/index.ts'

export const SERVICE_PORT = 9000

/** A host's ICMP limit may withhold a refusal, so an attempt without an outcome gets a successor. */
const RETRY_MS = 1300

/** No command waits. Its results appear in later reports. */
export type Command =
  | { readonly do: 'report' | 'write' | 'give up' }
  | { readonly do: 'keep open' | 'attempt'; readonly host: string }
  | { readonly do: 'probe'; readonly name: string }
  | { readonly do: 'open flow'; readonly host: string; readonly repliesAtMs: readonly number[] }

export interface Report {
  /** The connection that is kept open: `works` once the last write has come back, `silent` until then, or an error code. */
  readonly old: string
  /** The same for the latest attempt to open a new flow. */
  readonly tcp: string
  readonly udp: string
  /** The replies that each flow has had. */
  readonly replies: readonly number[]
  readonly listed: readonly string[]
  readonly marked: readonly string[]
  readonly everMarked: readonly string[]
  readonly removals: number
}

export type Service = (command: Command) => Report

export function serve(cluster: Pick<Cluster, 'on' | 'peers' | 'probe'>): Service {
  const outcomes = { old: 'silent', tcp: 'silent', udp: 'silent' }
  const replies: number[] = []
  const everMarked = new Set<string>()
  const cleanUps: (() => void)[] = []
  let removals = 0
  let old: net.Socket | undefined

  cluster.on('update', ({ name, indirect }) => indirect && everMarked.add(name))
  cluster.on('leave', () => removals++)
  cluster.on('warning', () => {})
  listen()

  const record = (kind: keyof typeof outcomes) => (outcome: string) => void (outcomes[kind] = outcome)

  function attempt(host: string): void {
    outcomes.tcp = outcomes.udp = 'silent'
    const tryBoth = () => {
      if (outcomes.tcp === 'silent') {
        const socket = connect(host, record('tcp'))
        cleanUps.push(() => socket.destroy())
      }
      if (outcomes.udp === 'silent') {
        const socket = openFlow(host, [0], record('udp'))
        cleanUps.push(() => socket.close())
      }
    }
    tryBoth()
    const timer = setInterval(tryBoth, RETRY_MS)
    cleanUps.push(() => clearInterval(timer))
  }

  function countReplies(host: string, repliesAtMs: readonly number[]): void {
    const index = replies.push(0) - 1
    openFlow(host, repliesAtMs, (outcome) => (replies[index]! += Number(outcome === 'works')))
  }

  return (command) => {
    if (command.do === 'keep open') old = connect(command.host, record('old'))
    if (command.do === 'write') {
      outcomes.old = 'silent'
      old?.write('.')
    }
    if (command.do === 'attempt') attempt(command.host)
    if (command.do === 'give up') for (const cleanUp of cleanUps.splice(0)) cleanUp()
    if (command.do === 'probe') void cluster.probe(command.name)
    if (command.do === 'open flow') countReplies(command.host, command.repliesAtMs)
    const peers = cluster.peers()
    return {
      ...outcomes,
      replies: [...replies],
      listed: peers.map(({ name }) => name),
      marked: peers.flatMap(({ name, indirect }) => (indirect ? [name] : [])),
      everMarked: [...everMarked],
      removals,
    }
  }
}

/** A datagram lists the delays after which it wants a reply. */
function listen(): void {
  net.createServer((socket) => socket.on('error', () => {}).pipe(socket)).listen(SERVICE_PORT)
  const socket = dgram.createSocket('udp4', (bytes, { address, port }) => {
    for (const delayMs of JSON.parse(String(bytes))) setTimeout(() => socket.send('.', port, address), delayMs)
  })
  socket.bind(SERVICE_PORT)
}

function connect(host: string, onOutcome: (outcome: string) => void): net.Socket {
  const socket = net.connect(SERVICE_PORT, host, () => socket.write('.'))
  return socket.on('data', () => onOutcome('works')).on('error', (error) => onOutcome(codeOf(error)))
}

function openFlow(host: string, repliesAtMs: readonly number[], onOutcome: (outcome: string) => void): dgram.Socket {
  const socket = dgram.createSocket('udp4', () => onOutcome('works')).on('error', (error) => onOutcome(codeOf(error)))
  socket.connect(SERVICE_PORT, host, () => socket.send(JSON.stringify(repliesAtMs)))
  return socket
}

function codeOf(error: NodeJS.ErrnoException): string {
  return error.code ?? error.message
}
