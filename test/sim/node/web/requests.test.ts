import { connect, createServer } from 'node:net'
import { expect, it } from 'vitest'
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
