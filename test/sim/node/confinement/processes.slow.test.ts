/** What needs a test process of its own, and the build. */
import { spawnSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { project } from '../projects.ts'

const built = (path: string): string => JSON.stringify(new URL(`../../../../dist/${path}`, import.meta.url))

function runTest(body: string, ...flags: readonly string[]) {
  const cwd = project({
    'entry.cjs': `const waiting = []
      exports.nested = { open: require('./open.cjs'), next: () => new Promise((resolve) => waiting.push(resolve)) }
      exports.nested.read = () => require('fs').createReadStream('entry.cjs')
      setInterval(() => waiting.shift()?.(), 1000)`,
    'open.cjs': "module.exports = () => new (require('fs').WriteStream)('café').end().path",
    'scratch/kept': 'kept',
    'early.mjs': "import fs from 'node:fs'; export default { ...fs, promises: { ...fs.promises } }",
    'test.mjs': `import early from './early.mjs'
      import ${built('sim/node/index.js')}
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

it('A program can use a frozen node:path, as under --permission', () => {
  const body = `Object.freeze(process.getBuiltinModule('path'))
    early.writeFileSync('frozen.cjs', "console.log(require('path').relative('a', 'a/b'))")
    const next = new Simulation({ seed: 1, members: 1, program: () => ({ entry: 'frozen.cjs' }) })
    await next.run(137)
    process.stdout.write(next.process('m0').stdout)`
  expect(runTest(body)).toMatchObject({ stdout: 'b\n', stderr: '' })
})

/** As in the next test file under Jest. The body gets the `copy`, and its simulation `next`. */
function runInSecondCopy(body: string) {
  const load = `early.symlinkSync(early.realpathSync(new URL(${built('..')})), 'copy', 'junction')
    await import('./copy/dist/sim/node/index.js')
    const copy = await import('./copy/dist/sim/index.js')
    const next = new copy.Simulation({ seed: 1, members: 1, program: () => ({ entry: 'entry.cjs' }) })
    await next.run(137)`
  return runTest(`${load}\n${body}`, '--preserve-symlinks')
}

it('A second copy of the simulator runs the same program', () => {
  const body = "console.log(copy.Simulation === Simulation, await next.call('m0', ({ nested }) => nested.open()))"
  expect(runInSecondCopy(body)).toMatchObject({ stdout: 'false café\n', stderr: '' })
})

it("In a second copy, the test's listener on a program's file stream writes real files", () => {
  const body = `const fs = await import('node:fs')
    await new Promise((resolve) => next.service('m0').nested.read().on('open', () => resolve(fs.writeFileSync('real', ''))))
    console.log(early.existsSync('real'))`
  expect(runInSecondCopy(body)).toMatchObject({ stdout: 'true\n', stderr: '' })
})

it("A reference from before the simulator's import reads real files, but deletes none", () => {
  const refused = [
    "rmSync('scratch', { recursive: true })",
    'unlinkSync(kept)',
    "mkdirSync('logs')",
    "writeFileSync('pid', '1')",
    "writeFile(kept, '', () => {})",
    'promises.unlink(kept)',
    "promises.writeFile(kept, '')",
  ]
  const allowed = ["mkdirSync('scratch', { recursive: true })", "readFileSync(kept, 'utf8')", "writeFileSync(1, '')"]
  const { stdout } = runTest(`const kept = 'scratch/kept'
    for (const service of [${[...refused, ...allowed].map((use) => `() => early.${use}`).join()}])
      console.log(await new Simulation({ seed: 1, members: 1, service }).run(13).then(() => 'ran', ({ code }) => code))
    console.log(String(await early.promises.readdir('scratch')), early.readFileSync(kept, 'utf8'))`)
  expect(stdout).toBe(`${'SIMULATION_OUTSIDE\n'.repeat(refused.length)}${'ran\n'.repeat(allowed.length)}kept kept\n`)
})
