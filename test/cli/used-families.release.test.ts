/** An IPv4 cluster behind a name with both families, seen from a machine that has no route for IPv6. */
import { expect, it, onTestFinished, vi } from 'vitest'
import { runProgram } from '../../src/cli/program.ts'
import { ROLLCALL } from '../../src/cli/rollcall.ts'
import { Cluster } from '../../src/index.ts'
import { fakeConsole } from '../sim/cli/support.ts'

vi.setConfig({ testTimeout: 60_000 })

const mocked = vi.hoisted(() => ({ binds: 0 }))

vi.mock('../../src/net/resolver.ts', () => ({
  lookUpName: async () => [{ address: '2001:db8::1' }, { address: '127.0.0.1' }],
}))

// Every socket is on IPv4 loopback, whatever it claims, and sends to IPv6 fail.
vi.mock('../../src/net/socket.ts', async (importOriginal) => {
  const real = await importOriginal()
  async function bindSocket(options, handlers, ...rest) {
    mocked.binds++
    const transport = await real.bindSocket({ ...options, host: '127.0.0.1' }, handlers, ...rest)
    const send = (to, ...others) => {
      if (!to.host.includes(':')) return transport.send(to, ...others)
      const cause = Object.assign(new Error('send ENETUNREACH'), { code: 'ENETUNREACH', address: to.host })
      queueMicrotask(() => handlers.trouble({ type: 'send-failed', to, cause }))
    }
    const replaced = { send, bound: { ...transport.bound, host: options.host } }
    const get = (target, name) => replaced[name] ?? target[name]?.bind?.(target) ?? target[name]
    return new Proxy(transport, { get })
  }
  return { ...real, bindSocket }
})

async function memberPort() {
  const member = new Cluster({ name: 'api-1', host: '127.0.0.1', port: 0 })
  member.on('warning', () => {})
  onTestFinished(() => member.close())
  await member.start()
  // In a worker that has loaded the real modules before, the commands would send beyond loopback.
  expect(mocked.binds).toBeGreaterThan(0)
  return member.self.port
}

async function rollcall(...words) {
  const console = fakeConsole()
  const status = await runProgram(ROLLCALL, words, console)
  return { status, printed: console.written.output + console.written.errors }
}

it.each([['members'], ['history'], ['why', 'api-1']])('%s does not mention the unused family', async (...words) => {
  const { status, printed } = await rollcall(...words, `members.test:${await memberPort()}`)
  expect(printed).not.toContain('2001:db8::1')
  expect(status).toBe('passed')
})

it.each(['members', 'history'])('%s reports such an address if it was given as a seed', async (command) => {
  const { printed } = await rollcall(command, `127.0.0.1:${await memberPort()}`, '[2001:db8::1]:7390')
  expect(printed).toContain('[2001:db8::1]:7390')
})

it('reports the failed send if no member replies', async () => {
  const port = await memberPort()
  const { printed } = await rollcall('members', `members.test:${port}`, '--cluster', 'other', '--patience', '300ms')
  expect(printed).toContain('datagrams to [2001:db8::1]')
})
