import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { freePort, Terminal } from '../readme/programs.ts'
import { ROOT } from '../repository.ts'

const LIMIT = { timeout: 60_000 }

describe.skipIf(process.platform === 'win32')('The service for containers', () => {
  interface Service extends AsyncDisposable {
    readonly terminal: Terminal
    readonly get: (path: string) => Promise<Response>
  }

  async function service(
    name: string,
    port: number,
    seed: number,
    env: Readonly<Record<string, string>> = {},
  ): Promise<Service> {
    const http = await freePort()
    const shared = { HOST: '127.0.0.1', ROLLCALL_KEY: Buffer.alloc(32, 7).toString('base64'), DRAIN_MS: '0' }
    const terminal = new Terminal(join(ROOT, 'dist/examples/deploy/service.js'), [], {
      ...shared,
      NAME: name,
      UDP_PORT: `${port}`,
      HTTP_PORT: `${http}`,
      ROLLCALL_SEEDS: `127.0.0.1:${seed}`,
      ...env,
    })
    return {
      terminal,
      get: (path) => fetch(`http://127.0.0.1:${http}${path}`),
      [Symbol.asyncDispose]: () => terminal[Symbol.asyncDispose](),
    }
  }

  it(
    'is ready though it is the only one left, finds those that come later, and ends in order when it is told to',
    LIMIT,
    async () => {
      const [port, seed] = [await freePort(), await freePort()]
      await using only = await service('one', port, seed)
      await only.terminal.hasPrinted('no seed has answered')
      expect((await only.get('/ready')).status).toBe(200)
      await using other = await service('two', seed, port)
      await only.terminal.hasPrinted('join two')
      await other.terminal.hasPrinted('join one')
      expect(await (await only.get('/')).text()).toBe('one\ntwo\n')
      expect(await other.terminal.end('SIGTERM')).toBe(0)
      await only.terminal.hasPrinted('leave two left')
      expect((await only.get('/ready')).status).toBe(200)
      expect(await only.terminal.end('SIGTERM')).toBe(0)
    },
  )

  it('serves on after SIGTERM, while it says that it is not ready', LIMIT, async () => {
    await using only = await service('one', await freePort(), await freePort(), { DRAIN_MS: '60000' })
    await only.terminal.hasPrinted('no seed has answered')
    void only.terminal.end('SIGTERM')
    while ((await only.get('/ready')).status === 200);
    expect(await (await only.get('/')).text()).toBe('one\n')
  })

  it('does not start without a key', LIMIT, async () => {
    await using keyless = await service('one', await freePort(), await freePort(), { ROLLCALL_KEY: '' })
    expect(await keyless.terminal.ended).toBe(1)
  })
})
