import { describe, expect, it } from 'vitest'
import { Cluster } from '../../src/api/cluster.ts'
import { SeedLookUps } from '../../src/runtime/joining/seed-lookups.ts'
import { parseSeed } from '../../src/runtime/seeds.ts'
import { sendWarning } from '../../src/runtime/send-warnings.ts'
import { FakeSurroundings, settle, systemError } from '../cluster/fakes.ts'

const NAMES = {
  localhost: ['::1', '127.0.0.1'],
  'app.test': ['::1', '127.0.1.1'],
  'ip6-localhost': ['::1'],
  six: ['fd00::1', '10.0.0.1'],
  four: ['10.0.0.1', 'fd00::1'],
}

/** `failures` has the code with which binding a host fails. */
async function start(options, failures = {}) {
  const surroundings = new FakeSurroundings()
  const bind = surroundings.bind.bind(surroundings)
  surroundings.lookUp = async (host) => NAMES[host] ?? [host]
  surroundings.bind = (to, handlers) =>
    to.host in failures ? Promise.reject(systemError(failures[to.host])) : bind(to, handlers)
  const cluster = new Cluster(options, surroundings).on('warning', () => {})
  let error
  cluster.start().catch((cause) => (error = cause))
  await settle()
  const open = () => surroundings.transports.filter(({ closed }) => !closed).map(({ bound }) => bound.host)
  return { cluster, error, open }
}

describe('A name with both families', () => {
  it.each([
    [{ host: 'localhost' }, ['127.0.0.1', '::1'], '127.0.0.1'],
    [{ host: 'app.test' }, ['127.0.1.1', '::1'], '127.0.1.1'],
    [{ host: 'ip6-localhost' }, ['::1'], '::1'],
    [{ host: 'localhost', seeds: 'localhost:1' }, ['127.0.0.1', '::1'], '127.0.0.1'],
    [{ host: 'localhost', seeds: '[::1]:1' }, ['::1'], '::1'],
    [{ host: 'localhost', seeds: '[::ffff:127.0.0.1]:1' }, ['127.0.0.1', '::1'], '127.0.0.1'],
    [{ host: 'localhost', advertise: { host: '::1' } }, ['::1'], '::1'],
    [{ host: 'six' }, ['fd00::1'], 'fd00::1'],
    [{ host: 'four', seeds: '[fd00::2]:1' }, ['10.0.0.1'], '10.0.0.1'],
    [{ advertise: { host: 'localhost' } }, ['0.0.0.0'], '127.0.0.1'],
    [{ advertise: { host: 'six' } }, ['0.0.0.0'], '10.0.0.1'],
    [{ host: 'fd00::1', advertise: { host: 'four' } }, ['fd00::1'], 'fd00::1'],
    [{ host: '::', advertise: { host: 'six' } }, ['::'], 'fd00::1'],
    [{ host: '::', advertise: { host: 'four' } }, ['::'], '10.0.0.1'],
    [{ host: '::', advertise: { host: 'localhost' } }, ['::'], '127.0.0.1'],
  ])('with %j binds %j and advertises %s', async (options, bound, advertised) => {
    const { cluster, open } = await start(options)
    expect([open(), cluster.self.host]).toEqual([bound, advertised])
    await cluster.close()
    expect(open()).toEqual([])
  })

  it.each([
    ['EADDRNOTAVAIL', []],
    ['EAFNOSUPPORT', ['[::1]:1']],
  ])('binds IPv4 where IPv6 fails with %s, with the seeds %j', async (code, seeds) => {
    const { cluster, open } = await start({ host: 'localhost', seeds }, { '::1': code })
    expect([open(), cluster.self.host]).toEqual([['127.0.0.1'], '127.0.0.1'])
  })

  it('does not share a fixed port with a process on ::1', async () => {
    const { error, open } = await start({ host: 'localhost', port: 7001 }, { '::1': 'EADDRINUSE' })
    expect([error.message, open()]).toEqual([expect.stringContaining('::1 port 7001 cannot be bound (EADDRINUSE)'), []])
  })

  it('starts on any free port even if that is taken on ::1', async () => {
    const { open } = await start({ host: 'localhost', port: 0 }, { '::1': 'EADDRINUSE' })
    expect(open()).toEqual(['127.0.0.1'])
  })
})

describe('Causes on other platforms', () => {
  it('EACCES for an unprivileged port names the ranges that Hyper-V reserves', async () => {
    const { error } = await start({ port: 1024 }, { '0.0.0.0': 'EACCES' })
    expect(error.message).toContain('Hyper-V')
    expect(error.message).not.toContain('above 1023')
  })

  it('EHOSTUNREACH names the Local Network permission', () => {
    const { message } = sendWarning({ host: '10.0.0.1', port: 1 }, systemError('EHOSTUNREACH'))
    expect(message).toContain('Local Network permission')
  })
})

it.each([
  ['known', true, 256],
  ['not yet known', false, 128],
])('keeps IPv4 addresses of 300 dual-stack seeds if the socket is %s', async (_, isBound, count) => {
  const pods = Array.from({ length: 300 }, (_, pod) => pod)
  const hosts = [...pods.map((pod) => `fd00::${pod + 1}`), ...pods.map((pod) => `10.9.${pod >> 7}.${pod & 127}`)]
  const bound = { host: '0.0.0.0', port: 7390 }
  const lookUps = new SeedLookUps({ now: () => 0, resolve: async () => hosts }, [parseSeed('members')], () => {})
  if (isBound) lookUps.bound = bound
  lookUps.lookUpAll()
  await settle()
  expect(lookUps.addresses(bound)).toHaveLength(count)
})
