/** The commands and the simulator. They have no peer, so each stands beside the least that its work could cost. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { parseScenario, Simulation } from '../../../../sim/index.ts'
import { ORDINARY_KEY, ordinaryOptions } from '../../../ordinary.ts'
import { launch } from '../../../processes/launch.ts'
import { ROOT } from '../../../repository.ts'
import { median } from '../figures.ts'
import type { End } from './ends.ts'
import { race, repeated } from './race.ts'
import { report } from './results.ts'

const REPORT_CPU =
  'data:text/javascript,process.on("exit",()=>{const u=process.cpuUsage();process.stderr.write(`cpu=${u.user+u.system}`)})'

async function cpuOfNode(...args: string[]): Promise<number> {
  const env = { ...process.env, ROLLCALL_KEY: ORDINARY_KEY }
  const child = launch(process.execPath, ['--import', REPORT_CPU, ...args], {
    stdio: ['ignore', 'ignore', 'pipe'],
    env,
  })
  const [errors, [status]] = await Promise.all([text(child.stderr!), once(child, 'exit')])
  assert.equal(status, 0, errors)
  return Number(/cpu=(\d+)$/.exec(errors)?.[1])
}

export async function commands(near: End): Promise<void> {
  const names = near.inputs.podNames(30)
  const seeds: string[] = []
  const bare = median([await cpuOfNode('-e', ''), await cpuOfNode('-e', ''), await cpuOfNode('-e', '')])
  for (const size of [3, 30]) {
    for (const name of names.slice(seeds.length, size)) {
      const cluster = await near.startMember(name, { seeds: seeds.slice(0, 1) })
      seeds.push(cluster.self.address)
    }
    for (const words of [['members'], ['check'], ['why', names[1] as string]]) {
      const cpu = await cpuOfNode(join(ROOT, 'dist/src/cli/main.js'), ...words, seeds[0] as string)
      report(`\`rollcall ${words[0]}\`, ${size} members`, 'a bare Node process', [bare, cpu])
    }
  }
}

export async function simulator({ inputs }: End): Promise<void> {
  const idleSeconds = (size: number) => {
    const sim = new Simulation({
      seed: inputs.below(1e9),
      members: inputs.podNames(size),
      warm: true,
      options: ordinaryOptions,
    })
    const ms = 200_000 / size
    return { step: () => sim.run(ms).then(() => (size * ms) / 1000) }
  }
  await race('A simulated idle second of one member among 200', 'the same among 5', [idleSeconds(5), idleSeconds(200)])
  const steps = Array.from({ length: 10_000 }, (_, index) => ({
    atMs: 1000 + index * 100,
    do: 'pause',
    host: `m${inputs.below(5)}`,
    forMs: 50,
  }))
  const json = JSON.stringify({ seed: 1, members: 5, steps })
  await race('`parseScenario()`, 10,000 steps', '`JSON.parse()`', [
    repeated(() => JSON.parse(json), 1),
    repeated(() => parseScenario(json), 1),
  ])
}
