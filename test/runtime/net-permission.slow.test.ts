import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { Cluster } from '../../src/api/cluster.ts'
import { isNetDenial } from '../../src/runtime/net-permission.ts'
import { sendWarning } from '../../src/runtime/send-warnings.ts'
import { FakeSurroundings, settle, systemError } from '../cluster/fakes.ts'
import { ROOT } from '../repository.ts'

const DENIAL = systemError('ERR_ACCESS_DENIED')
const lookUp = (host) => (host === 'denied' ? Promise.reject(DENIAL) : Promise.resolve([host]))
const multicast = (_, { failed }) => ({ refresh: () => false, send: () => failed(DENIAL), close() {} })

describe('ERR_ACCESS_DENIED names --allow-net', () => {
  it.each([
    ['a bind', {}, { bindFailure: DENIAL }],
    ['the lookup of host', { host: 'denied' }, { lookUp }],
    ['the lookup of advertise.host', { advertise: { host: 'denied' } }, { lookUp }],
    ['the lookup of a seed', { seeds: ['denied'] }, { lookUp }],
    ['multicast', { discover: 'machine' }, { multicast }],
  ])('for %s', async (_, options, faults) => {
    const surroundings = Object.assign(new FakeSurroundings(), faults)
    const cluster = new Cluster({ host: '127.0.0.1', ...options }, surroundings).on('warning', () => {})
    const failure = cluster.start({ required: true, joinTimeoutMs: 1000 }).catch(({ message }) => message)
    for (let ms = 0; ms < 3000; ms += 100) {
      await settle()
      surroundings.runTo(ms)
      surroundings.transports[0]?.drain()
    }
    expect(await failure).toMatch(/ERR_ACCESS_DENIED.*--allow-net/)
  })

  it('for a send', () => {
    expect(sendWarning({ host: '127.0.0.1', port: 1 }, DENIAL).message).toContain('--allow-net')
  })

  it('but not for a file', () => {
    expect(isNetDenial('cannot be looked up (ENOTFOUND; cannot read /etc/resolv.conf: ERR_ACCESS_DENIED)')).toBe(false)
  })

  it
    .runIf(process.allowedNodeEnvironmentFlags.has('--allow-net'))
    .each(['members', 'watch', 'check', 'history', 'why a', 'keys'])(
    'in rollcall %s',
    (words) => {
      const program = ['--permission', '--allow-fs-read=*', join(ROOT, 'dist/src/cli/main.js'), ...words.split(' ')]
      for (const seed of ['127.0.0.1:1', 'localhost:1']) {
        const { stdout, stderr, status } = spawnSync(process.execPath, [...program, seed], { encoding: 'utf8' })
        expect([status, stdout + stderr]).toEqual([1, expect.stringContaining('--allow-net')])
      }
    },
    30_000,
  )
})
