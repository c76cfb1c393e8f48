import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { retainedBytes } from '../../../../sim/parallel/memory.ts'
import { answersNode } from '../hosts.ts'
import { temporaryProject } from '../projects.ts'
import { PRELUDE, SCENES } from './scenes.ts'

answersNode()
const { simulate, evaluate } = temporaryProject()

async function collectGarbage(): Promise<void> {
  await sleep(5)
  await retainedBytes()
}

async function endedRun(scene: string): Promise<WeakRef<object>> {
  await using sim = simulate(`${PRELUDE}; (async () => { ${scene} })()`)
  await sim.run(137)
  return new WeakRef(sim)
}

it('An ended run is freed, whatever its program has left open', async () => {
  const runs = new Map<string, WeakRef<object>>()
  for (const [name, scene] of Object.entries(SCENES)) runs.set(name, await endedRun(scene))
  await endedRun('')
  await collectGarbage()
  expect([...runs.keys()].filter((name) => runs.get(name)?.deref() !== undefined)).toEqual([])
})

it('HTTP still works after a stream has closed behind its process', async () => {
  await using sim = simulate(`${PRELUDE}; http.createServer().emit('connection', (exports.stream = new PassThrough()))`)
  await sim.run(13)
  const { stream } = sim.service('m0')
  sim.crash('m0')
  await sim.run(13)
  stream.destroy()
  const { result } = await evaluate(`${PRELUDE}; serve(reply); return (await once(get(), 'response'))[0].statusCode`)
  expect(result).toBe(200)
})

it('A combined signal stays for as long as its listener waits', async () => {
  await using sim = simulate(`exports.aborted = []
    exports.listen = (ms) => {
      const signal = AbortSignal.any([AbortSignal.timeout(ms)])
      signal.addEventListener('abort', exports.aborted.push.bind(exports.aborted, ms))
      return new WeakRef(signal)
    }`)
  await sim.run(13)
  const { listen, aborted } = sim.service('m0')
  const early = listen(7)
  await sim.run(13)
  aborted.length = 0
  for (let count = 0; count < 70; count++) listen(113)
  await collectGarbage()
  await sim.run(137)
  expect([early.deref(), aborted.filter((value) => value === 113).length]).toEqual([undefined, 70])
})
