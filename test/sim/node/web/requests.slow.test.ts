import http from 'node:http'
import { connect, createServer } from 'node:net'
import { describe, expect, it } from 'vitest'
import { reportSvg } from '../../../../sim/report/html.ts'
import { answersNode, hosts } from '../hosts.ts'

answersNode()

it.each([
  ['101 after', 'HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n\r\n'],
  ['200 after', 'HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\nHTTP/1.1 200 OK\r\n\r\n'],
  ['no answer yet', 'HTTP/1.1 100 Continue\r\n\r\n'],
])('A request is shown with "%s" for the response %j', async (shown, response) => {
  await using sim = hosts({
    server: () => createServer((socket) => socket.on('data', () => socket.write(response))).listen(80),
    client: () => connect(80, 'server').resume().write('GET /live HTTP/1.1\r\nHost: server\r\n\r\n'),
  })
  await sim.run(500)
  expect(sim.history.requests.map(({ words }) => words)).toEqual([expect.stringContaining(shown)])
  expect(reportSvg(sim.history)).not.toContain('class="asked failed"')
})

const CLIENTS = {
  fetch: (method, path) => fetch(`http://server${path}`, { method }).then((reply) => reply.text()),
  'node:http': (method, path) =>
    http
      .request({ host: 'server', method, path }, (reply) => reply.resume())
      .on('error', () => {})
      .end(),
}

/** The outcome of one request, without its times. The server sends the parts 10 ms apart, and `then` follows. */
async function outcomeOf(client, parts, then = async () => {}, { method = 'GET', path = '/' } = {}) {
  let socket
  const answer = () => parts.forEach((part, index) => setTimeout(() => socket.write(part), 10 * index))
  await using sim = hosts({
    server: () => createServer((accepted) => (socket = accepted).on('error', () => {}).once('data', answer)).listen(80),
    client: () => void Promise.resolve(client(method, path)).catch(() => {}),
  })
  await sim.run(137)
  await then({ sim, server: (act) => sim.call('server', () => void act(socket)) })
  await sim.run(137)
  expect(sim.history.requests).toHaveLength(1)
  const outcome = sim.history.requests[0].words.split(': ')[1].replace(/ after \d+ ms/, '')
  expect(reportSvg(sim.history).includes('class="asked failed"')).toBe(/cut off|closed/.test(outcome))
  return outcome
}

const OK = 'HTTP/1.1 200 OK\r\n'
const SIZED = `${OK}Content-Length: 10\r\n\r\n`
const CHUNKED = `${OK}transfer-encoding: chunked\r\n\r\n`
const close = ({ server }) => server((socket) => socket.end())

describe.each(Object.entries(CLIENTS))('A reply to %s', (_, client) => {
  it.each([
    ['a length', [SIZED, '01234', '56789'], '200'],
    ['chunks and trailers', [CHUNKED, 'A;x=1\r\n\r\n0\r\n\r\n01', '2\r', '\n0\r\nSum: 1\r\n', '\r\n'], '200'],
    ['a head in pieces', ['HTTP/1.', '1 200 OK\r\nContent-Le', 'ngth: 0\r\n\r\n'], '200'],
    ['no length', [`${OK}\r\n`, 'all of it'], '200'],
    ['no content', ['HTTP/1.1 304 Not Modified\r\nContent-Length: 10\r\n\r\n'], '304'],
    ['half of its length', [SIZED, '01234'], '200 cut off (connection closed)'],
    ['only a head', [SIZED], '200 cut off (connection closed)'],
    ['half a chunk', [CHUNKED, 'a\r\n01234'], '200 cut off (connection closed)'],
    ['no last chunk', [CHUNKED, '5\r\n0\r\n\r\n\r\n'], '200 cut off (connection closed)'],
    ['half a head', [`${OK}Content-Le`], 'connection closed'],
    ['nothing', [], 'connection closed'],
  ])('with %s before the server closes', async (_what, parts, outcome) => {
    expect(await outcomeOf(client, parts, close)).toBe(outcome)
  })

  it.each([
    ['crashes', ({ sim }) => sim.crash('server'), '200 cut off (connection closed)'],
    ['is reset', ({ sim }) => sim.reset('server'), '200 cut off (ECONNRESET)'],
    ['vanishes', ({ sim }) => sim.vanish('server'), '200, body unfinished'],
    ['loses its client', ({ sim }) => sim.crash('client'), '200, body unfinished'],
  ])('is no plain 200 if the server %s', async (_what, then, outcome) => {
    expect(await outcomeOf(client, [SIZED, '01234'], then)).toBe(outcome)
  })

  it('without a length is cut off by a crash, unless the server had closed first', async () => {
    const parts = [`${OK}\r\n`, 'some of it']
    const crash = ({ sim }) => sim.crash('server')
    expect(await outcomeOf(client, parts, crash)).toBe('200 cut off (connection closed)')
    expect(await outcomeOf(client, parts, (run) => close(run).then(() => crash(run)))).toBe('200')
  })

  it('has no body after HEAD', async () => {
    expect(await outcomeOf(client, [SIZED], close, { method: 'HEAD' })).toBe('200')
  })

  it('keeps its outcome behind a long path', async () => {
    const path = `/${'a'.repeat(3000)}`
    expect(await outcomeOf(client, [SIZED], close, { path })).toBe('200 cut off (connection closed)')
  })
})

it('A reply is cut off by a client that gives up', async () => {
  const impatient = () => fetch('http://server/', { signal: AbortSignal.timeout(70) }).then((reply) => reply.text())
  expect(await outcomeOf(impatient, [SIZED, '01234'])).toBe('200 cut off (given up)')
})

it('Pipelined requests each get their own reply', async () => {
  const replies = `${SIZED}0123456789HTTP/1.1 404 Not Found\r\nContent-Length: 10\r\n\r\n01234`
  await using sim = hosts({
    server: () => createServer((socket) => void setTimeout(() => socket.resume().end(replies), 30)).listen(80),
    client: () => {
      const socket = connect(80, 'server').resume()
      socket.write('GET /a HTTP/1.1\r\nHost: server\r\n\r\n', () =>
        socket.write('GET /b HTTP/1.1\r\nHost: server\r\n\r\n'),
      )
    },
  })
  await sim.run(137)
  expect(sim.history.requests.map(({ words }) => words)).toEqual([
    expect.stringMatching(/\/a: 200 after \d+ ms$/),
    expect.stringMatching(/\/b: 404 cut off after \d+ ms \(connection closed\)$/),
  ])
})
