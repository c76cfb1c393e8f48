import { once } from 'node:events'
import { GetObjectCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3'
import axios from 'axios'
import OpenAI from 'openai'
import pg from 'pg'
import Stripe from 'stripe'
import undici from 'undici'
import Ws from 'ws'

const host = process.env.API_HOST ?? '127.0.0.1'
const origin = `https://${host}`

/** An answer, a redirect, a dropped connection, a timeout, a plain port and a closed port. */
async function tour(post) {
  const outcomes = []
  for (const rest of ['/echo', '/moved', '/drop', '/hang', ':8080/', ':8081/']) {
    const signal = rest === '/hang' ? AbortSignal.timeout(100) : undefined
    outcomes.push(await post(origin + rest, signal).catch(({ name, code, cause }) => [name, cause?.code ?? code]))
  }
  return outcomes
}

async function echoed(WebSocket) {
  const socket = new WebSocket(`wss://${host}`)
  await once(socket, 'open')
  socket.send('hello')
  const { data } = await new Promise((resolve) => socket.addEventListener('message', resolve))
  socket.close(1000)
  const { code } = await new Promise((resolve) => socket.addEventListener('close', resolve))
  return [data, code]
}

export default {
  fetch: () => tour(async (url, signal) => (await fetch(url, { method: 'POST', body: 'a', signal })).text()),
  axios: () => tour(async (url, signal) => (await axios.post(url, 'a', { signal, proxy: false })).data),
  undici() {
    const options = { method: 'POST', body: 'a', dispatcher: new undici.Agent({ allowH2: true }) }
    return tour(async (url, signal) => (await undici.request(url, { ...options, signal })).body.text())
  },
  'Stripe retries': () => new Stripe('placeholder', { host, telemetry: false }).charges.create({ amount: 5 }),
  async 'OpenAI streams'() {
    const { chat } = new OpenAI({ apiKey: 'placeholder', baseURL: `${origin}/v1` })
    const chunks = []
    for await (const chunk of await chat.completions.create({ messages: [], stream: true })) chunks.push(chunk)
    return chunks
  },
  async S3() {
    const credentials = { accessKeyId: 'placeholder', secretAccessKey: 'placeholder' }
    const client = new S3Client({ endpoint: origin, region: 'test', forcePathStyle: true, credentials })
    const object = { Bucket: 'bucket', Key: 'key' }
    await client.send(new PutObjectCommand({ ...object, Body: 'stored' }))
    return (await client.send(new GetObjectCommand(object))).Body.transformToString()
  },
  ws: () => echoed(Ws),
  WebSocket: () => echoed(globalThis.WebSocket ?? undici.WebSocket),
  async 'pg upgrades its socket'() {
    const client = new pg.Client({ host, user: 'test', ssl: true })
    await client.connect()
    const { authorized } = client.connection.stream
    await client.end()
    return authorized
  },
}
