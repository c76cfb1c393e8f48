import { once } from 'node:events'
import { expect, it } from 'vitest'
import { ordinaryOptions, podName } from '../ordinary.ts'
import { launch, nextMessage } from './launch.ts'

const BUILT = new URL('../../dist/src/index.js', import.meta.url).href

async function pod(index, seeds, thread) {
  const options = {
    ...ordinaryOptions(podName(index)),
    name: podName(index),
    host: '127.0.0.1',
    port: 0,
    seeds,
    thread,
  }
  const program = `
    import { Cluster, oldestOf } from '${BUILT}'
    const cluster = new Cluster(${JSON.stringify(options)})
    cluster.on('leave', () => cluster.setMetadata({ leads: oldestOf(cluster.members()) === cluster.self }))
    process.on('SIGTERM', () => cluster.leave().then(() => process.disconnect()))
    await cluster.start()
    process.send({ address: cluster.self.address })
    await cluster.waitFor(3)
    process.send({ isWhole: true })
  `
  const stdio = ['ignore', 'inherit', 'inherit', 'ipc']
  const child = launch(process.execPath, ['--input-type=module', '--eval', program], { stdio })
  const whole = nextMessage(child, ({ isWhole }) => isWhole)
  return { child, whole, ...(await nextMessage(child)) }
}

it('Three processes whose leave handlers set metadata get SIGTERM together, and exit cleanly', async () => {
  for (let round = 0; round < 10; round++) {
    const thread = round >= 7
    const seed = await pod(0, [], thread)
    const pods = [seed, ...(await Promise.all([1, 2].map((index) => pod(index, [seed.address], thread))))]
    await Promise.all(pods.map(({ whole }) => whole))
    const exits = pods.map(({ child }) => once(child, 'exit'))
    for (const { child } of pods) child.kill('SIGTERM')
    expect((await Promise.all(exits)).map(([code]) => code)).toEqual([0, 0, 0])
  }
})
