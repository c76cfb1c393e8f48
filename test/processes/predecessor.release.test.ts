import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { expect, it } from 'vitest'
import { Cluster } from '../../src/index.ts'

const BUILT = new URL('../../dist/src/index.js', import.meta.url).href

it.each([
  ['port', false],
  ['port', true],
  ['name', false],
  ['name', true],
])('A signal of leaveOn ends the wait for a %s (thread: %s)', async (held, thread) => {
  await using old = new Cluster({ name: 'api', host: '127.0.0.1', port: 0 })
  const warnings = []
  old.on('warning', (warning) => warnings.push(warning))
  await old.start()
  const { address, port } = old.self
  const options = { name: 'api', host: '127.0.0.1', port: held === 'port' ? port : 0, seeds: [address], thread }
  const program = `
    import { Cluster } from '${BUILT}'
    setTimeout(() => process.kill(process.pid, 'SIGINT'), 500)
    await new Cluster({ ...${JSON.stringify(options)}, leaveOn: ['SIGINT'] }).start({ waitForPredecessorMs: 600_000 })
  `
  const child = spawn(process.execPath, ['--input-type=module', '--eval', program], {
    stdio: 'inherit',
    timeout: 20_000,
    killSignal: 'SIGKILL',
  })
  expect(await once(child, 'exit')).toEqual([null, 'SIGINT'])
  expect(warnings).toEqual([])
})

it.each([false, true])('A second copy of rollcall knows the ports of the first (thread: %s)', async (thread) => {
  const copy = await import(BUILT)
  expect(copy.Cluster).not.toBe(Cluster)
  await using first = new copy.Cluster({ host: '127.0.0.1', port: 0, thread })
  await first.start()
  await expect(new Cluster({ host: '127.0.0.1', port: first.self.port }).start()).rejects.toThrow('this same process')
})
