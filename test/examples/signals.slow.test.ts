/** A supervisor signals the process group, and a wrapper such as npm forwards the signal as well. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { read, ROOT } from '../repository.ts'
import { answersNode } from '../sim/node/hosts.ts'

answersNode()

const KEY = Buffer.alloc(32, 7).toString('base64')

it('Every recipe that handles SIGTERM once goes on listening to it', () => {
  const files = ['examples', 'src/docs', 'sim/docs'].flatMap((folder) =>
    readdirSync(join(ROOT, folder), { recursive: true }).map((file) => join(folder, file)),
  )
  const recipes = ['README.md', ...files]
    .filter((file) => /\.(ts|mjs|md)$/.test(file))
    .flatMap((file) => read(file).split('```'))
    .filter((code) => /once\((process, )?('SIGTERM'|signal,)/.test(code) && code.includes('SIGTERM'))
  expect(recipes.length).toBeGreaterThanOrEqual(9)
  for (const code of recipes) expect(code).toContain("process.on('SIGTERM', () => {})")
})

/** Repeats the signal until the example has ended. */
async function endOf(example, signal) {
  const entry = join(ROOT, 'dist/examples', `${example}.js`)
  const env = (NAME) => ({ NAME, ROLLCALL_SEEDS: 'm0', ROLLCALL_KEY: KEY })
  await using sim = new Simulation({ seed: 1, checks: false, program: (name) => ({ entry, env: env(name) }) })
  await sim.run(10_000)
  expect(sim.process('m1').running).toBe(true)
  // Without replies, the leave takes its full time.
  sim.partition(['m1'])
  while (sim.process('m1').running && sim.now < 30_000) {
    sim.signal('m1', signal)
    await sim.run(20)
  }
  return sim.process('m1').signal ?? sim.process('m1').exitCode
}

it.each(['service', 'deploy/service'])('%s ignores SIGTERM to the end of its shutdown', async (example) =>
  expect(await endOf(example, 'SIGTERM')).toBe(0),
)

it.each(['service', 'deploy/service'])('%s ends at a second Ctrl-C', async (example) => {
  expect(await endOf(example, 'SIGINT')).toBe('SIGINT')
})
