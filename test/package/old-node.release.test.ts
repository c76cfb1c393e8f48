/** The installed package on versions of Node that it does not support. npx fetches them. */
import { afterAll, beforeAll, expect, it } from 'vitest'
import { LIMIT_MS, output, pack, Project } from './packed.ts'

const PROGRAM = `import { Cluster } from 'rollcall'
  import 'rollcall/objects'
  import 'rollcall/tasks'
  import { Simulation } from 'rollcall/sim'
  for (const create of [() => new Cluster({ host: '127.0.0.1', port: 0 }), () => new Simulation({ seed: 1, members: 1 })])
    try { create() } catch ({ message }) { console.log(message) }`

const project = new Project()

beforeAll(async () => {
  await project.install(await pack(project.folder))
  project.write('main.mjs', PROGRAM)
}, 2 * LIMIT_MS)

afterAll(() => project[Symbol.dispose]())

it.each(['20.20.2', '24.24.0'])(
  'Node %s loads the package, and the first Cluster and Simulation ask for Node 26',
  { timeout: LIMIT_MS },
  async (version) => {
    const printed = await output(project.folder, 'npx', '--yes', `node-linux-${process.arch}@${version}`, 'main.mjs')
    expect(printed).toMatch(/^(?:.*needs Node 26 or later.*\n){2}$/)
  },
)
