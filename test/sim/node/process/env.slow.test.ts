import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { answersNode } from '../hosts.ts'
import { entryFiles } from './programs.ts'

answersNode()
const save = entryFiles()

it("A program's environment is cloned, printed and changed as in Node", async () => {
  const entry = save(`import { format } from 'node:util'
    const { env } = process
    for (const name in env) if (name !== 'REGION') delete env[name]
    const results = [structuredClone(env), structuredClone({ env }), format(env), format({ env })]
    env.REGION = 5
    results.push(env.REGION)
    delete env.REGION
    Object.assign(env, { PORT: undefined })
    results.push({ ...env }, JSON.stringify(env), 'REGION' in env, env.hasOwnProperty('PORT'), Reflect.ownKeys(env), String(env))
    export const printed = JSON.stringify(results)
    console.log(printed)
    if (process.argv[2] === 'stay') setInterval(() => {}, 1000)`)
  const env = { REGION: 'north' }
  const real = execFileSync(process.execPath, [entry], { env: { ...process.env, ...env }, encoding: 'utf8' })
  await using sim = new Simulation({ seed: 1, members: 1, program: () => ({ entry, env, argv: ['stay'] }) })
  await sim.run(13)
  expect(await sim.call('m0', ({ printed }) => printed)).toBe(real.trim())
})

it('An object that inherits from the environment does not change it', async () => {
  const entry = save(`const child = Object.assign(Object.create(process.env), { REGION: 'south', PORT: '80' })
    export const seen = [{ ...child }, { ...process.env }]
    setInterval(() => {}, 1000)`)
  await using sim = new Simulation({ seed: 1, members: 1, program: () => ({ entry, env: { REGION: 'north' } }) })
  await sim.run(13)
  expect(await sim.call('m0', ({ seen }) => seen)).toEqual([{ REGION: 'south', PORT: '80' }, { REGION: 'north' }])
})
