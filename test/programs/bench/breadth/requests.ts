/** Requests with a tiny reply, beside keep-alive HTTP and HTTPS. */
import * as http from 'node:http'
import * as https from 'node:https'
import type { Cluster } from '../../../../src/index.ts'
import { callsToWarm, LARGE_WARM_UP } from '../warm-up.ts'
import { type End, type FarEnd, HOST } from './ends.ts'
import { payloadTitle, serialized } from './inputs.ts'
import { awaited, type Contestant, race, turn, warmUp } from './race.ts'
import { report } from './results.ts'

type Call = (data: unknown) => Promise<unknown>

const PEER = 'keep-alive HTTP'
const PEERS = [PEER, 'keep-alive HTTPS']
const AT_ONCE = 32
const FIRST_CALLS = 2000
const WARM_AFTER_CALLS = 10_000
/** No call may time out on a busy machine. */
const OPTIONS = { timeoutMs: 60_000 }

/** With the server's certificate, it uses HTTPS. */
async function httpCall(far: FarEnd, ca?: Buffer): Promise<Call> {
  const { Agent, request } = ca === undefined ? http : https
  const port = await far.serveHttp(ca !== undefined)
  const target = { host: HOST, port, method: 'POST', agent: new Agent({ keepAlive: true, ca }) }
  return (data) =>
    new Promise((resolve, reject) => {
      const path = Buffer.isBuffer(data) ? '/bytes' : '/json'
      request({ ...target, path }, (reply) => reply.on('data', JSON.parse).on('end', resolve))
        .on('error', reject)
        .end(serialized(data))
    })
}

function methodCall(cluster: Cluster): Call {
  const [method, name] = [cluster.method('work'), cluster.peers()[0]!.name]
  return (data) => method.call(name, data, OPTIONS)
}

function askCall(cluster: Cluster): Call {
  const { name } = cluster.peers()[0]!
  return (data) => cluster.ask(name, data, OPTIONS)
}

/** Each caller makes its next call as soon as it has a reply, as those of a busy server do. */
function concurrent(call: () => Promise<unknown>, inARow: number, far: FarEnd): Contestant {
  const caller = async (): Promise<void> => {
    for (let done = 0; done < inARow; done++) await call()
  }
  return {
    step: async () => (await Promise.all(Array.from({ length: AT_ONCE }, caller))).length * inARow,
    others: [far.cpu],
  }
}

/** Twenty at a time, which is quicker. */
function warmUpCalls(calls: readonly Call[], data: unknown): Promise<void> {
  const atOnce = (call: Call): Contestant => ({
    step: async () => (await Promise.all(Array.from({ length: 20 }, () => call(data)))).length,
  })
  return warmUp(calls.map(atOnce), WARM_AFTER_CALLS)
}

/** Only inline, since a second member in this process would find the code compiled. */
export async function firstRequests(near: End): Promise<void> {
  const data = near.inputs.payload(100, 'objects')
  const far = near.launchFarEnd()
  const times: number[] = []
  for (const call of [await httpCall(far), methodCall(await near.joinFarEnds([far]))]) {
    const contestant = awaited(() => call(data), FIRST_CALLS, [far.cpu])
    times.push((await turn(contestant, 0)).cost)
  }
  report('`call()`, 100 B, the first 2,000', PEER, times)
}

export async function requestsInOneProcess(near: End): Promise<void> {
  const data = near.inputs.payload(100, 'objects')
  const [plain, cluster] = [await httpCall(near), await near.joinFarEnds([near])]
  const calls = { call: methodCall(cluster), ask: askCall(cluster) }
  await warmUpCalls([plain, plain, calls.call, calls.ask], data)
  for (const [name, call] of Object.entries(calls)) {
    const field = [plain, call].map((each) => awaited(() => each(data)))
    await race(`\`${name}()\`, 100 B, in one process`, PEER, field, { leastCalls: 2000, rounds: 21 })
  }
}

export async function requests(near: End): Promise<void> {
  const far = near.launchFarEnd()
  const clusters = [await near.joinFarEnds([far]), await near.joinFarEnds([far], { thread: true })]
  const calls = [await httpCall(far), await httpCall(far, near.pem('cert')), ...clusters.map(methodCall)]
  await warmUpCalls(calls, near.inputs.payload(100, 'objects'))
  const inTurn = (data: unknown, times: number) => calls.map((call) => awaited(() => call(data), times, [far.cpu]))
  await warmUp(inTurn(near.inputs.payload(LARGE_WARM_UP.bytes, 'bytes'), 1), LARGE_WARM_UP.calls)
  for (const [bytes, shape] of [
    [100, 'objects'],
    [1e4, 'objects'],
    [1e4, 'text'],
    [1e5, 'objects'],
    [1e5, 'bytes'],
    [1e6, 'bytes'],
  ] as const) {
    const field = inTurn(near.inputs.payload(bytes, shape), Math.ceil(2000 / bytes))
    await race(`\`call()\`, ${payloadTitle(bytes, shape)}`, PEERS, field, { leastCalls: callsToWarm(bytes) })
  }
  for (const [bytes, shape, inARow] of [
    [100, 'objects', 10],
    [1e3, 'objects', 10],
    [1e4, 'text', 2],
  ] as const) {
    const data = near.inputs.payload(bytes, shape)
    const field = calls.map((call) => concurrent(() => call(data), inARow, far))
    await race(`\`call()\`, ${payloadTitle(bytes, shape)}, ${AT_ONCE} at once`, PEERS, field, {
      leastCalls: bytes === 100 ? WARM_AFTER_CALLS : callsToWarm(bytes),
    })
  }
}
