/** What needs a test process of its own, and the build. */
import { spawnSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { project } from '../projects.ts'

const built = (path: string): string => JSON.stringify(new URL(`../../../../dist/${path}`, import.meta.url))

function runTest(body: string, ...flags: readonly string[]) {
  const cwd = project({
    'entry.cjs': `const waiting = []
      exports.nested = { open: require('./open.cjs'), next: () => new Promise((resolve) => waiting.push(resolve)) }
      setInterval(() => waiting.shift()?.(), 1000)`,
    'open.cjs': "module.exports = () => new (require('fs').WriteStream)('café').end().path",
    'test.mjs': `import ${built('sim/node/index.js')}
      import { Simulation } from ${built('sim/index.js')}
      const sim = new Simulation({ seed: 1, members: 1, program: () => ({ entry: 'entry.cjs' }) })
      await sim.run(137)
      const { nested } = sim.service('m0')
      ${body}`,
  })
  return spawnSync(process.execPath, [...flags, 'test.mjs'], { cwd, encoding: 'utf8' })
}

it("A test that awaits a host's timer does not end in silence", () => {
  expect(runTest('await nested.next()')).toMatchObject({
    status: 13,
    stderr: expect.stringMatching(/service of m0.*sim\.call|unsettled top-level await/),
  })
})

it("Under a debugger, the test's copy of a module is real, and the program's is not", () => {
  const body = `console.log((await import('./open.cjs')).default())
    try { nested.open() } catch ({ code }) { console.log(code) }`
  expect(runTest(body, '--inspect=127.0.0.1:0').stdout).toBe('café\nSIMULATION_OUTSIDE\n')
})
