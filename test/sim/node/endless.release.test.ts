import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { ROOT } from '../../repository.ts'
import { built } from '../cli/support.ts'
import { answersNode, hosts } from './hosts.ts'

answersNode()

it('A service that calls itself back without end is named', { timeout: 60_000 }, async () => {
  const again = (): void => randomBytes(1, again)
  await expect(hosts({ a: () => {}, b: again }).run(1000)).rejects.toMatchObject({
    code: 'SIMULATION_STUCK',
    message: expect.stringContaining('b has scheduled 100000 immediate callbacks while no virtual time passed'),
  })
})

it('A test script that throws while a run is under way fails, even if nobody awaits that run', () => {
  const script = `import '${built('sim/node/index.js').href}'
    import { Simulation } from '${built('sim/index.js').href}'
    const sim = new Simulation({ seed: 1, service() {} })
    sim.run(1000).catch(() => {})
    await sim.run(1000)`
  const { status, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', script], { encoding: 'utf8' })
  expect([status === 0, stderr]).toEqual([false, expect.stringContaining('a run is still under way')])
})

it('A service that loops without a pause ends the program, which names it', { timeout: 120_000 }, () => {
  const { stderr, signal } = spawnSync(process.execPath, [join(ROOT, 'dist/test/sim/node/loop.js')], {
    encoding: 'utf8',
  })
  expect({ stderr, signal }).toEqual({
    stderr:
      'SIMULATION_STUCK: b was called, and nothing else has run for 1 s\n' +
      'Look for a synchronous loop or wait. Under node --inspect there is no such limit, so you can pause it there.\n',
    signal: 'SIGKILL',
  })
})

it('A halt under a debugger is no endless loop, even right after the start', { timeout: 120_000 }, () => {
  const script = `import { watchLoops } from '${built('test/rollcall/sim/node/watch.js').href}'
    import { runAs } from '${built('test/rollcall/sim/service/owner.js').href}'
    watchLoops(100)
    runAs({ name: 'm0' }, () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3000))`
  const { status, stderr } = spawnSync(
    process.execPath,
    ['--inspect=127.0.0.1:0', '--input-type=module', '-e', script],
    { encoding: 'utf8' },
  )
  expect(status, stderr).toBe(0)
})

it.each([
  [2000, null],
  [Infinity, 'SIGKILL'],
])('A process that gets no CPU for %d ms, with a patience of 1 s, ends by the signal %s', (ms, signal) => {
  const script = `import { watchLoops } from '${built('test/rollcall/sim/node/watch.js').href}'
    import { runAs } from '${built('test/rollcall/sim/service/owner.js').href}'
    watchLoops(1000)
    runAs({ name: 'm0' }, () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ${ms}))`
  const result = spawnSync(process.execPath, ['--input-type=module', '-e', script], { timeout: 120_000 })
  expect(result).toMatchObject({ signal, status: signal === null ? 0 : null })
})
