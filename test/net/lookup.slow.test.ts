import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { Cluster } from '../../src/index.ts'
import { withoutMark } from '../../src/net/lookup.ts'
import { ordinaryOptions, podName } from '../ordinary.ts'

const PROGRAM = fileURLToPath(new URL('../../dist/test/net/last-burst-process.js', import.meta.url))

it.each(['close', 'exit'])(
  'The last datagrams before %s leave although Node skips `lookup` for addresses',
  async (ending) => {
    const name = podName(0)
    await using cluster = new Cluster({ name, host: '127.0.0.1', port: 0, ...ordinaryOptions(name) })
    let received = 0
    cluster.on('message', ({ how, reply }) => (how === 'ask' ? reply('yes') : received++))
    await cluster.start()
    const left = once(cluster, 'leave')
    const { stdout } = await promisify(execFile)(process.execPath, [PROGRAM, cluster.self.address, ending])
    await left
    await expect.poll(() => received, { timeout: 10_000 }).toBe(500)
    expect(stdout).toBe('')
    expect(JSON.stringify(cluster.history()).includes('"exited"')).toBe(ending === 'exit')
  },
)

it('The error of a send names the plain address', () => {
  const error = Object.assign(new Error('send EINVAL .::1:7390'), { address: '.::1' })
  expect(withoutMark(error)).toMatchObject({ message: 'send EINVAL ::1:7390', address: '::1' })
})
