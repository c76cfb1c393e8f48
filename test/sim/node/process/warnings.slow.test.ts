import { expect, it, vi } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { answersNode } from '../hosts.ts'
import { entryFiles } from './programs.ts'

answersNode()
const save = entryFiles()

it("A program's warning reaches the test once if it has the simulator's code, and otherwise stays on its host", async () => {
  const entry = save(`process.emitWarning('This stand-in has no locks.', { code: 'SIMULATION_OUTSIDE' })
    process.emitWarning('The cache is cold.')
    setInterval(() => {}, 1000)`)
  const listeners = process.listeners('warning')
  const listener = vi.fn<(warning: Error) => void>()
  process.removeAllListeners('warning').on('warning', listener)
  try {
    await using sim = new Simulation({ seed: 1, members: 2, program: () => ({ entry }) })
    await sim.run(100)
    expect(listener.mock.calls.map(([{ message }]) => message)).toEqual(['This stand-in has no locks.'])
    expect(sim.process('m1').stderr).toMatch(/no locks[^]*cache is cold/)
  } finally {
    process.off('warning', listener)
    for (const original of listeners) process.on('warning', original)
  }
})
