/** A member of one of the libraries for Node, with its defaults: `node member.js KIND FOLDER NUMBER`. Prints who comes and goes. */
import { createRequire } from 'node:module'
import { resolve } from 'node:path'
import { ordinaryMetadata, ordinaryOptions, podName } from '../../ordinary.ts'
import { block } from '../../processes/blocking.ts'

const [kind = '', folder = '', number = '0'] = process.argv.slice(2)
const name = podName(Number(number))
const FIRST_PORT = 7500
const port = FIRST_PORT + Number(number)
const seeds = number === '0' ? [] : [`127.0.0.1:${FIRST_PORT}`]
const load = createRequire(resolve(folder, 'package.json'))

const tell = (what: 'join' | 'leave', about: string): void => void process.stdout.write(`${what}: ${about}\n`)

function startRollcall(profile?: 'fast'): void {
  const { Cluster } = load('rollcall')
  const cluster = new Cluster({ name, ...ordinaryOptions(name), host: '127.0.0.1', port, seeds, profile, leaveOn: ['SIGTERM'] })
  cluster.on('join', (member: { readonly name: string }) => tell('join', member.name))
  cluster.on('leave', (member: { readonly name: string }) => tell('leave', member.name))
  cluster.start()
}

// The parent writes the number of milliseconds for which to block the event loop.
process.stdin.on('data', (ms) => block(Number(ms.toString()))).unref()

const START: Readonly<Record<string, () => void>> = {
  rollcall: startRollcall,
  fast: () => startRollcall('fast'),
  swim() {
    const Swim = load('swim')
    const swim = new Swim({ local: { host: `127.0.0.1:${port}`, meta: ordinaryMetadata(name) } })
    const take = ({ host, state }: { readonly host: string; readonly state: number }): void =>
      tell(state === 2 ? 'leave' : 'join', podName(Number(host.split(':')[1]) - FIRST_PORT))
    swim.on('change', take)
    swim.on('update', take)
    swim.on('error', () => swim.join(seeds)) // the first member did not answer within 300 ms
    swim.bootstrap(seeds)
    process.once('SIGTERM', () => swim.leave())
  },
  moleculer() {
    const { ServiceBroker } = load('moleculer')
    const broker = new ServiceBroker({ nodeID: name, metadata: ordinaryMetadata(name), transporter: 'TCP', logger: false })
    type Context = { readonly params: { readonly node: { readonly id: string } } }
    const events = {
      '$node.connected': (ctx: Context) => tell('join', ctx.params.node.id),
      '$node.disconnected': (ctx: Context) => tell('leave', ctx.params.node.id),
    }
    broker.createService({ name: 'watch', events })
    broker.start() // it stops by itself at SIGTERM
  },
}
START[kind]?.()
