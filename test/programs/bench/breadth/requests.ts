/** Requests, one at a time and with a tiny reply, beside keep-alive HTTP. */
import { Agent, request } from 'node:http'
import type { Cluster } from '../../../../src/index.ts'
import { type End, type FarEnd, HOST } from './ends.ts'
import { payloadTitle, serialized } from './inputs.ts'
import { awaited, type Contestant, printResult, race, turn, warmUp } from './race.ts'

type Call = (data: unknown) => Promise<unknown>

const PEER = 'keep-alive HTTP'
const FIRST_CALLS = 2000
const WARM_AFTER_CALLS = 10_000
/** No call may time out on a busy machine. */
const OPTIONS = { timeoutMs: 60_000 }

async function httpCall(far: FarEnd): Promise<Call> {
  const target = { host: HOST, port: await far.serveHttp(), method: 'POST', agent: new Agent({ keepAlive: true }) }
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
    times.push(await turn(contestant, 0))
  }
  printResult('`call()`, 100 B, the first 2,000', PEER, times)
}

export async function requestsInOneProcess(near: End): Promise<void> {
  const data = near.inputs.payload(100, 'objects')
  const [http, cluster] = [await httpCall(near), await near.joinFarEnds([near])]
  const calls = { call: methodCall(cluster), ask: askCall(cluster) }
  await warmUpCalls([http, http, calls.call, calls.ask], data)
  for (const [name, call] of Object.entries(calls)) {
    const field = [http, call].map((each) => awaited(() => each(data)))
    await warmUp(field, 2000)
    await race(`\`${name}()\`, 100 B, in one process`, PEER, field, 21)
  }
}

export async function requests(near: End): Promise<void> {
  const far = near.launchFarEnd()
  const clusters = [await near.joinFarEnds([far]), await near.joinFarEnds([far], { thread: true })]
  const calls = [await httpCall(far), ...clusters.map(methodCall)]
  await warmUpCalls(calls, near.inputs.payload(100, 'objects'))
  for (const [bytes, shape] of [
    [100, 'objects'],
    [1e4, 'objects'],
    [1e4, 'text'],
    [1e5, 'objects'],
    [1e5, 'bytes'],
    [1e6, 'bytes'],
  ] as const) {
    const data = near.inputs.payload(bytes, shape)
    const field = calls.map((call) => awaited(() => call(data), Math.ceil(2000 / bytes), [far.cpu]))
    await warmUp(field, Math.min(1000, 3e6 / bytes))
    await race(`\`call()\`, ${payloadTitle(bytes, shape)}`, PEER, field)
  }
}
