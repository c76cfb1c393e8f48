import { createRequire } from 'node:module'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { answersNode, hosts } from '../hosts.ts'
import { project } from '../projects.ts'

answersNode()

/** Fills a pool at its first use, as the sender of ws does. */
const POOLED = `let pool
exports.mask = () => (pool ??= require('node:crypto').randomFillSync(Buffer.alloc(8192), 0, 8192)).toString('hex', 0, 4)`

it.each([
  ['ws', true],
  ['other', false],
])('A pool of the package %s that outlives a run leaves the next one the same: %s', async (name, expected) => {
  const { mask } = createRequire(join(project({ [`node_modules/${name}/index.js`]: POOLED }), 'test.js'))(name)
  async function hash() {
    await using sim = hosts({ m0: () => void mask() })
    await sim.run(10)
    return sim.traceHash
  }
  const first = await hash()
  expect((await hash()) === first).toBe(expected)
})
