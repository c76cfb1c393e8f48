/**
 * What a gateway loses while its services fail, with a fixed list of them and with rollcall: `node dist/examples/gateway/lost.js`.
 * Four services are asked 100 times a second. Five times one of them is killed and comes back a second later, or it stands still for
 * five seconds.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer, get, type IncomingMessage, request, type Server } from 'node:http'
import { type AddressInfo, createServer as createTcpServer } from 'node:net'
import { extname } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'

const SERVICES = 4
const FAILURES = 5
const BETWEEN_REQUESTS_MS = 10
/** An answer that comes later than this counts as slow. */
const SLOW_MS = 500

interface Outcome {
  asked: number
  lost: number
  slow: number
}

interface Ports {
  readonly udp: number
  readonly http: number
}

async function freePorts(): Promise<Ports> {
  const [udp, tcp] = [createSocket('udp4').bind(0, '127.0.0.1'), createTcpServer().listen(0, '127.0.0.1')]
  await Promise.all([once(udp, 'listening'), once(tcp, 'listening')])
  const ports = { udp: udp.address().port, http: (tcp.address() as AddressInfo).port }
  udp.close()
  tcp.close()
  return ports
}

function start(program: string, env: Readonly<Record<string, string | number>>): ChildProcess {
  const texts = Object.fromEntries(Object.entries(env).map(([name, value]) => [name, `${value}`]))
  const file = fileURLToPath(new URL(program + extname(import.meta.filename), import.meta.url))
  return spawn(process.execPath, [...process.execArgv, file], { env: { ...process.env, ...texts }, stdio: 'ignore' })
}

/** The status of the answer; undefined if there is none within ten seconds. */
async function statusOf(port: number): Promise<number | undefined> {
  try {
    const sent = get({ host: '127.0.0.1', port, agent: false, signal: AbortSignal.timeout(10_000) })
    const [answer] = (await once(sent, 'response')) as [IncomingMessage]
    answer.resume()
    await once(answer, 'end')
    return answer.statusCode
  } catch {
    return undefined
  }
}

/** A gateway that knows where its services are from the beginning, and asks them in turn: one of them, or the next ones as well. */
function fixedGateway(ports: readonly number[], tries: number): Server {
  let turn = 0
  return createServer(async ({ url }, outgoing) => {
    turn++
    for (let place = 0; place < tries; place++) {
      const sent = request({ host: '127.0.0.1', port: ports[(turn + place) % ports.length], path: url })
      sent.setTimeout(2000, () => sent.destroy(new Error('no answer')))
      sent.end()
      const answer = await once(sent, 'response').then(([first]) => first as IncomingMessage, () => undefined)
      if (answer !== undefined) return void answer.pipe(outgoing)
    }
    outgoing.writeHead(503).end()
  })
}

/** Asks the gateway while `fail` goes on. */
async function load(port: number, fail: () => Promise<void>): Promise<Outcome> {
  const outcome: Outcome = { asked: 0, lost: 0, slow: 0 }
  const answers: Promise<void>[] = []
  const ask = async (): Promise<void> => {
    const askedAt = performance.now()
    outcome.asked++
    if ((await statusOf(port)) !== 200) outcome.lost++
    else if (performance.now() - askedAt > SLOW_MS) outcome.slow++
  }
  const timer = setInterval(() => answers.push(ask()), BETWEEN_REQUESTS_MS)
  await fail()
  clearInterval(timer)
  await Promise.all(answers)
  return outcome
}

async function measure(gateway: 'rollcall' | 'list, next' | 'list', failure: 'killed' | 'frozen'): Promise<Outcome> {
  const [own, ...ports] = await Promise.all(Array.from({ length: SERVICES + 1 }, freePorts)) as [Ports, ...Ports[]]
  const ROLLCALL_SEEDS = ports.slice(0, 2).map(({ udp }) => `127.0.0.1:${udp}`).join()
  const startService = ({ udp, http }: Ports, index: number): ChildProcess => start('service', { NAME: `api-${index}`, UDP_PORT: udp, HTTP_PORT: http, ROLLCALL_SEEDS })
  const services = ports.map(startService)
  const fixed = fixedGateway(ports.map(({ http }) => http), gateway === 'list' ? 1 : SERVICES)
  const member = gateway === 'rollcall' ? start('gateway', { UDP_PORT: own.udp, HTTP_PORT: own.http, ROLLCALL_SEEDS }) : undefined
  if (member === undefined) fixed.listen(own.http, '127.0.0.1')
  try {
    for (const { http } of [...ports, own]) while ((await statusOf(http)) !== 200) await wait(50)
    await wait(1000)
    return await load(own.http, async () => {
      for (let number = 0; number < FAILURES; number++) {
        const index = number % SERVICES
        const service = services[index] as ChildProcess
        await wait(500)
        if (failure === 'frozen') {
          service.kill('SIGSTOP')
          await wait(5000)
          service.kill('SIGCONT')
        } else {
          service.kill('SIGKILL')
          await wait(1000)
          services[index] = startService(ports[index] as Ports, index)
        }
        await wait(1500)
      }
    })
  } finally {
    for (const process of [...services, member]) process?.kill('SIGKILL')
    fixed.close()
    fixed.closeAllConnections()
  }
}

console.log('| the gateway has | services | requests | lost | slower than 0.5 s |\n|---|---|---:|---:|---:|')
for (const failure of ['killed', 'frozen'] as const) {
  for (const [gateway, what] of [['list', 'a fixed list'], ['list, next', 'a fixed list, and tries the next one'], ['rollcall', 'rollcall']] as const) {
    const { asked, lost, slow } = await measure(gateway, failure)
    console.log(`| ${what} | ${failure} | ${asked} | ${lost} | ${slow} |`)
  }
}
