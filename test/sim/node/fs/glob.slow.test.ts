/**
 * No other test file may use `glob` in its own process. Node's `glob` keeps the patches of the simulator's copy that it meets
 * first, and the files of a worker get a new copy after each `vi.resetModules()`.
 */
import fs from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { describe, expect, it } from 'vitest'
import { answersNode, hosts } from '../hosts.ts'
import { deployed, project } from '../projects.ts'

answersNode()

describe('glob', () => {
  it('finds real files', async () => {
    const cwd = project({ a: '', 'inner/b': '' })
    await using sim = hosts({ a() {} })
    await sim.run(13)
    const found = await sim.call('a', async () => [
      await Array.fromAsync(fs.promises.glob('**/b', { cwd })),
      await promisify(fs.glob)('**/b', { cwd }),
    ])
    expect(found).toEqual([[join('inner', 'b')], [join('inner', 'b')]])
  })

  it('sees what a program has written and removed', async () => {
    const cwd = project({ 'a/old.txt': '' })
    await using sim = await deployed(cwd)
    const found = await sim.call('m0', () => {
      fs.writeFileSync(join(cwd, 'a/new.txt'), 'new')
      fs.rmSync(join(cwd, 'a/old.txt'))
      return fs.globSync('**/*.txt', { cwd })
    })
    expect(found).toEqual([join('a', 'new.txt')])
  })

  it("finds its host's files in a direct call", async () => {
    const root = project({
      'entry.cjs': `const fs = require('fs')
        process.chdir(__dirname)
        setInterval(() => {}, 1e6)
        exports.nested = { save: () => fs.writeFileSync('a.log', ''), find: () => Array.fromAsync(fs.promises.glob('*.log')) }`,
    })
    await using sim = await deployed(root)
    const { nested } = sim.service('m0')
    nested.save()
    expect(await nested.find()).toEqual(['a.log'])
  })
})
