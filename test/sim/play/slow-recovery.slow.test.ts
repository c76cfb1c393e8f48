/** A saved scenario gives a slow program as long to recover as a search does, however it is replayed. */
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, it } from 'vitest'
import { built } from '../cli/support.ts'

const folder = mkdtempSync(join(tmpdir(), 'rollcall-recovery-'))
afterAll(() => rmSync(folder, { recursive: true }))

const FILES = {
  'service.mjs': `
    export default {
      program: (NAME) => ({
        entry: new URL('${new URL('router.mjs', import.meta.url).href}'),
        env: { NAME, LIBRARY: '${built('src/index.js').href}' },
      }),
      finally: { routed: (sim) => [...sim.services.values()].every(({ routes }) => routes.count === 2) },
    }`,
  'scenario.json': JSON.stringify({ seed: 1, members: 2, steps: [{ atMs: 1037, do: 'heal' }] }),
  'replay.mjs': `
    import '${built('sim/node/index.js').href}'
    import { readFileSync } from 'node:fs'
    import { checkProperty, parseScenario, play } from '${built('sim/index.js').href}'
    import options from './service.mjs'
    const scenario = parseScenario(readFileSync('scenario.json'))
    const broken = { ...options, finally: { routed: () => false } }
    const replay = (given) => checkProperty({ ...given, replay: scenario, reportDirectory: '.' })
    const short = await play({ ...scenario, calmMs: 0 }, options)
    const isFirstRun = ({ traceHash }) => traceHash === short.traceHash
    console.log(JSON.stringify({
      short: short.outcome.ok,
      played: (await play(scenario, options)).outcome.ok,
      replayed: await replay(options).then(() => true),
      failure: await replay(broken).catch(({ code, counterexample }) => [code, isFirstRun(counterexample)]),
    }))`,
}
for (const [name, text] of Object.entries(FILES)) writeFileSync(join(folder, name), text)

const node = (...args) =>
  new Promise((resolve, reject) => {
    execFile(process.execPath, args, { cwd: folder }, (error, output) =>
      error ? reject(new Error(output, { cause: error })) : resolve(JSON.parse(output)),
    )
  })

it('play and replay pass, and a real failure keeps its trace', async () => {
  const failure = ['PROPERTY_FAILED', true]
  expect(await node('replay.mjs')).toEqual({ short: false, played: true, replayed: true, failure })
})

it('sim run --scenario passes', async () => {
  const main = fileURLToPath(built('sim/cli/main.js'))
  const { report } = await node(main, 'run', '--scenario', 'scenario.json', '--service', './service.mjs', '--json')
  expect(report.outcome).toEqual({ ok: true })
})
