import { join } from 'node:path'
import { expect, it, vi } from 'vitest'
import { project } from '../projects.ts'

it('A second copy of the simulator runs the same program, as in the next test file under Jest', async () => {
  const entry = join(project({ 'entry.cjs': "require('net').createServer().listen(0, '127.0.0.1')" }), 'entry.cjs')
  for (let copy = 0; copy < 2; copy++) {
    vi.resetModules()
    await import('../../../../sim/node/index.ts')
    const { Simulation } = await import('../../../../sim/index.ts')
    await using sim = new Simulation({ seed: 1, members: 1, program: () => ({ entry }) })
    await sim.run(137)
    expect(sim.process('m0').running).toBe(true)
  }
})
