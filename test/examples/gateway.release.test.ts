import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { Cluster } from '../../src/index.ts'
import { Terminal } from '../readme/programs.ts'
import { ROOT } from '../repository.ts'

async function listen(server: Server) {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return (server.address() as AddressInfo).port
}

it('the gateway survives an aborted upload, an aborted download and a backend that stalls mid-response', async () => {
  const backend = createServer(({ url }, response) => (url === '/stall' ? response.write('part') : response.end('ok')))
  onTestFinished(() => backend.close().closeAllConnections())
  await using member = new Cluster({
    host: '127.0.0.1',
    port: 0,
    metadata: { role: 'api', http: await listen(backend) },
  })
  await member.start()
  const placeholder = createServer()
  const port = await listen(placeholder)
  await once(placeholder.close(), 'close')
  const env = { UDP_PORT: '0', HTTP_PORT: `${port}`, ROLLCALL_SEEDS: member.self.address }
  await using gateway = new Terminal(join(ROOT, 'dist/examples/gateway/gateway.js'), [], env)
  const get = async (path: string) => (await fetch(`http://127.0.0.1:${port}${path}`)).text()
  await expect.poll(() => get('/'), { timeout: 30_000 }).toBe('ok')

  for (const head of ['POST / HTTP/1.1\r\nContent-Length: 9\r\nExpect: 100-continue', 'GET /stall HTTP/1.1']) {
    const client = connect(port, '127.0.0.1')
    client.write(`${head}\r\nHost: gateway\r\n\r\n`)
    await once(client, 'data')
    client.destroy()
  }
  await expect(get('/stall')).rejects.toThrow('terminated')

  expect(await get('/')).toBe('ok')
  expect(await gateway.end('SIGTERM')).toBe(0)
})
