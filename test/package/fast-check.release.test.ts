/** The package beside older and unknown versions of fast-check. managers.release.test.ts has the current one. */
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { ROOT } from '../repository.ts'
import { LIMIT_MS, output, pack, Project, run } from './packed.ts'
import { LIFE_IN_ESM, LIFE_OF_ONE, SIMULATION_IN_ESM, TYPED_SCENARIOS, USE_OF_ARBITRARIES } from './programs.ts'

vi.setConfig({ testTimeout: LIMIT_MS, hookTimeout: LIMIT_MS })

const packed = new Project()
let tarball
beforeAll(async () => {
  tarball = await pack(packed.folder)
})
afterAll(() => packed[Symbol.dispose]())

async function projectWith(fastCheck) {
  const project = new Project()
  project.write('arbitraries.mjs', USE_OF_ARBITRARIES)
  const flags = ['--prefer-offline', '--ignore-scripts', '--no-audit', '--no-fund']
  await output(project.folder, 'npm', 'install', ...flags, fastCheck, tarball.file)
  return project
}

async function expectOnlyArbitrariesRefused(project, cause) {
  expect(await project.program('life.mjs', LIFE_IN_ESM)).toEqual(LIFE_OF_ONE)
  expect(await project.program('simulation.mjs', SIMULATION_IN_ESM)).toMatchObject({ isCluster: true })
  const { errors } = await run(project.folder, process.execPath, 'arbitraries.mjs')
  expect(errors).toContain(`cannot use fast-check ${cause}. Install fast-check 3, 4 or 5`)
  expect(errors).toContain("code: 'SIMULATION_OPTIONS'")
}

describe('Beside fast-check', () => {
  it.each(['3.0.0', '3.23.2', '4.0.0'])('%s, the arbitraries generate, shrink and compile', async (version) => {
    using project = await projectWith(`fast-check@${version}`)
    await output(project.folder, process.execPath, 'arbitraries.mjs')
    project.link('@types/node')
    // As the manual says for versions before 5.
    project.write('scenarios.mts', TYPED_SCENARIOS.replaceAll('fc.property(', 'fc.asyncProperty('))
    const tsc = [
      `${ROOT}/node_modules/typescript/bin/tsc`,
      ...'--noEmit --strict --module nodenext --types node'.split(' '),
    ]
    expect(await output(project.folder, process.execPath, ...tsc, 'scenarios.mts')).toBe('')
  })

  it.each(['1.26.0', '2.25.0'])('%s, only the arbitraries fail, and name the cause', async (version) => {
    using project = await projectWith(`fast-check@${version}`)
    await expectOnlyArbitrariesRefused(project, `${version}, which is too old`)
  })

  it('of a later version without a function that they use, likewise', async () => {
    using later = new Project()
    const kept = 'array constant constantFrom dictionary integer oneof option record tuple'.split(' ')
    later.write('package.json', JSON.stringify({ name: 'fast-check', version: '99.0.0', type: 'module', main: 'a.js' }))
    later.write('a.js', `export const __version = '99.0.0', ${kept.map((name) => `${name} = () => {}`).join(', ')}`)
    using project = await projectWith(later.folder)
    await expectOnlyArbitrariesRefused(project, '99.0.0, which does not export nat')
  })
})
