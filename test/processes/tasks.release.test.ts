/** Real processes hand their tasks over. */
import { it } from 'vitest'
import { podName, podNames } from '../ordinary.ts'
import { ROOT } from '../repository.ts'
import { expectSmoothReplacement, processHosts } from './task-hosts.ts'

const urls = (count) => Array.from({ length: count }, (_, index) => `https://example.test/${index}`)

it.each([false, true])(
  'Eight processes with 2,000 keys are replaced without an overlap, or a gap of a second (thread: %s)',
  { timeout: 300_000 },
  async (thread) => {
    const hosts = processHosts(urls(2000), thread)
    for (const name of podNames(8)) await hosts.start(name)
    await expectSmoothReplacement(hosts, [ROOT])
  },
)

it('The longest lists pass between real protocol threads', { timeout: 120_000 }, async () => {
  const keys = urls(65_536)
  const { start, settled } = processHosts(keys, true)
  await start(podName(0))
  await start(podName(1), { own: keys.slice(1000) })
  await settled()
})
