// Simulated clients call a name without a backend, and addresses of this namespace at which a real server listens.
import 'rollcall/sim/node'
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import http2 from 'node:http2'
import https from 'node:https'
import net from 'node:net'
import { networkInterfaces } from 'node:os'
import tls from 'node:tls'
import { Simulation } from 'rollcall/sim'
import Ws from 'ws'
import { realPackets } from './packets.mjs'

const ADDRESS = '192.0.2.1'
const EXPECTED = { 'unknown.example.test': /ENOTFOUND/, '127.0.0.1': /ECONNREFUSED/, [ADDRESS]: /TIMED?OUT|UNREACH/ }

const codeOf = async (emitter) => (await once(emitter, 'error'))[0].code
const CLIENTS = [
  (host) => fetch(`https://${host}`).catch(({ cause }) => cause.code),
  (host) => codeOf(https.get(`https://${host}`)),
  (host) => codeOf(tls.connect(443, host)),
  (host) => codeOf(tls.connect({ socket: net.connect(443, host) })),
  (host) => codeOf(new tls.TLSSocket().connect(443, host)),
  (host) => codeOf(http2.connect(`https://${host}`)),
  (host) => codeOf(http2.connect(`http://${host}:443`)),
  (host) => codeOf(new Ws(`wss://${host}`)),
]

assert.deepEqual(Object.keys(networkInterfaces()), ['lo'], 'This must run in a network namespace of its own')
execFileSync('ip', ['address', 'add', ADDRESS, 'dev', 'lo'])
const server = net.createServer((socket) => socket.destroy()).listen(443)
await once(server, 'listening')

const codes = []
const service = () => {
  for (const host of Object.keys(EXPECTED))
    for (const call of CLIENTS) void call(host).then((code) => codes.push([host, code]))
}
await new Simulation({ seed: 1, members: 1, service }).run(200_000)
assert.equal(codes.length, CLIENTS.length * Object.keys(EXPECTED).length)
for (const [host, code] of codes) assert.match(code, EXPECTED[host])
assert.equal(realPackets(), 0)

// The control: outside a host, the same call reaches the server and is counted.
await Promise.all([once(server, 'connection'), codeOf(tls.connect(443, ADDRESS))])
assert.ok(realPackets() > 0)
server.close()
console.log(JSON.stringify({ codes }))
