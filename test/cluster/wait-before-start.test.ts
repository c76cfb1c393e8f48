import { expect, it } from 'vitest'
import { Cluster } from '../../src/index.ts'
import { FakeSurroundings } from './fakes.ts'

it.each([false, true])(
  'A timeout of waitFor() mentions start() only if that is missing (started: %s)',
  async (starts) => {
    const surroundings = new FakeSurroundings()
    const cluster = new Cluster({ name: 'api' }, surroundings)
    if (starts) await cluster.start()
    const failure = cluster.waitFor('db', { timeoutMs: 200 }).catch((error) => error)
    surroundings.runTo(200)
    expect((await failure).message.includes('start()')).toBe(!starts)
    await cluster.close()
  },
)
