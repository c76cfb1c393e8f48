import { createRequire } from 'node:module'
import { describe, expect, it } from 'vitest'
import { answersNode, hosts } from './hosts.ts'
import { temporaryProject } from './projects.ts'
import { collectWarnings } from './warnings.ts'

answersNode()
const warnings = collectWarnings()
const { save, simulate, evaluate } = temporaryProject()
const require = createRequire(import.meta.url)

const PRELUDE = "const cp = require('child_process'), missing = 'rollcall-no-such-command';"
let files = 0

/** Saves an async function with this body in a package, as pnpm lays it out. */
function inPackage(body: string): { readonly path: string; readonly call: string } {
  const path = save(
    `node_modules/.pnpm/a/node_modules/@scope/tool/${files++}.js`,
    `${PRELUDE} module.exports = async () => { ${body} }`,
  )
  return { path, call: `require(${JSON.stringify(path)})()` }
}

const refusal = (pattern: string | RegExp): object => ({
  code: 'SIMULATION_OUTSIDE',
  message: expect.stringMatching(pattern),
})

describe.each([
  ['a real process', 'cp.execSync(missing)', 'ENOENT'],
  ['a real process', "await require('util').promisify(cp.exec)(missing, { timeout: 60_000 })", 'ENOENT'],
  [
    'a real process',
    "const child = cp.fork(missing); child.send('a'); await require('events').once(child, 'spawn')",
    'ENOENT',
  ],
  ['a pipe', "await require('events').once(require('net').connect(__dirname + '/none').end('a'), 'close')", 'ENOENT'],
  [
    'a pipe',
    "await require('events').once(require('http').get({ socketPath: __dirname + '/none' }), 'close')",
    'ENOENT',
  ],
  ['the inspector', "new (require('inspector').Session)().connect()", 'ERR_INSPECTOR_NOT_AVAILABLE'],
  ['module customization hooks', "require('module').register('a')", 'ERR_ACCESS_DENIED'],
  ['a MessageChannel', 'new MessageChannel()', 'ERR_ACCESS_DENIED'],
  ['a BroadcastChannel', "new (require('worker_threads').BroadcastChannel)('a')", 'ERR_ACCESS_DENIED'],
  ['a real terminal', "require('fs').openSync('/dev/tty', 'r+')", 'ENXIO'],
  ['a real terminal', "await require('fs').promises.open('/dev/tty', 'w')", 'ENXIO'],
])('%s: %s', (what, use, code) => {
  const handled = `try { ${use} } catch (error) { return error.code }`

  it('gives a package an error, and the user one warning', async () => {
    const { call } = inPackage(handled)
    const first = await evaluate(`return ${call}`)
    expect(first.result).toBe(code)
    expect(await evaluate(`return ${call}`)).toEqual(first)
    expect(warnings).toEqual([expect.stringContaining(`the package @scope/tool asked for ${what}`)])
  })

  it('fails the run if nobody handles the error', async () => {
    await expect(simulate(inPackage(use).call).run(100)).rejects.toMatchObject(
      refusal(`m0 used ${what}, .*; .*@scope/tool`),
    )
  })

  it("fails the run in the user's own code, even if that handles it", async () => {
    await expect(evaluate(PRELUDE + handled)).rejects.toMatchObject(refusal(`m0 used ${what}, `))
    expect(warnings).toEqual([])
  })
})

it.each([
  `const child = cp.spawn(missing, ['a']), seen = [child.pid, child.spawnargs]
    for (const event of ['spawn', 'exit']) child.on(event, () => seen.push(event))
    child.on('error', (error) => seen.push(facts(error)))
    child.stdout.on('end', () => seen.push('end'))
    return new Promise((resolve) => child.on('close', (...how) => resolve([...seen, how, child.exitCode, child.kill()])))`,
  "return cp.spawn(missing, { stdio: ['ignore', 'pipe', 'inherit'] }).on('error', () => {}).stdio.map(Boolean)",
  "return new Promise((resolve) => cp.execFile(missing, ['a'], { timeout: 9000 }, (error, ...output) => resolve([facts(error), output])))",
  "const { error, status, signal, output } = cp.spawnSync(missing, ['a']); return [facts(error), status, signal, output]",
  'try { cp.execFileSync(missing) } catch (error) { return [facts(error), error.status] }',
  'try { cp.spawn(5) } catch (error) { return error.code }',
])('A child process fails as a missing command does in Node (%#)', async (body) => {
  const { path, call } = inPackage(
    `const facts = (e) => [e.message, e.code, e.errno, e.syscall, e.path, e.spawnargs, e.cmd];\n${body}`,
  )
  expect((await evaluate(`return ${call}`)).result).toEqual(await require(path)())
})

it.each<[string, (use: ReturnType<typeof inPackage>) => Promise<unknown>]>([
  ['rejects a call', ({ call }) => evaluate(`await ${call}`)],
  ['rejects a factory', ({ path }) => hosts({ a: require(path) }).run(100)],
  [
    'is the cause of another',
    ({ call }) => simulate(`${call}.catch((cause) => { throw new Error('a', { cause }) })`).run(100),
  ],
  [
    'reaches only a listener on process',
    ({ call }) => simulate(`process.on('unhandledRejection', () => {}); ${call}`).run(100),
  ],
])('An error is unhandled if it %s', async (_, run) => {
  await expect(run(inPackage('cp.execSync(missing)'))).rejects.toMatchObject(refusal('a real process'))
})

it("A child's error event without a listener fails the run", async () => {
  await expect(simulate(inPackage('cp.spawn(missing)').call).run(100)).rejects.toMatchObject(refusal('a real process'))
})

it("The user's callback is not taken for the package that calls it", async () => {
  save('node_modules/attempt/index.js', 'module.exports = (use) => { try { use() } catch {} }')
  await expect(evaluate("require('attempt')(() => new MessageChannel())")).rejects.toMatchObject(
    refusal('MessageChannel'),
  )
})

it('An ES module is recognized, whatever the program does to stacks', async () => {
  save(
    'node_modules/modern/index.mjs',
    "import { spawnSync } from 'node:child_process'\nexport const { error } = spawnSync('a')",
  )
  const { result } = await evaluate(
    "Error.prepareStackTrace = () => ''; Error.stackTraceLimit = 0; return (await import('modern/index.mjs')).error.code",
  )
  expect([result, warnings]).toEqual(['ENOENT', [expect.stringContaining('the package modern asked')]])
})

it('A package that falls back from the terminal to a command causes one warning', async () => {
  await evaluate(inPackage("try { require('fs').openSync('/dev/tty', 'w') } catch { cp.spawnSync(missing) }").call)
  expect(warnings).toHaveLength(1)
})

it.each([
  ["require('cluster').fork()", 'one process without node:cluster'],
  ["new (require('worker_threads').Worker)('', { eval: true })", "call the worker's function directly"],
  ['process.umask(0o22)', 'pass a mode'],
  ["require('v8').takeCoverage()", 'call it in the test'],
  ['process.report.compact = false', 'set it in the test'],
  ["require('os').setPriority(0)", 'skip the call'],
])('%s is refused even in a package, which is named with a remedy', async (use, remedy) => {
  const { call } = inPackage(`try { ${use} } catch {}`)
  const plugin = save(`node_modules/plugin/${files++}.js`, `module.exports = () => ${call}`)
  const outer = save(`node_modules/framework/${files++}.js`, `require(${JSON.stringify(plugin)})()`)
  await expect(evaluate(`require(${JSON.stringify(outer)})`)).rejects.toMatchObject(
    refusal(`${remedy}.* the package @scope/tool \\(called through plugin, framework\\)`),
  )
})

describe('process.report', () => {
  it("tells an addon's loader the C library without a warning, and keeps its setting on the host", async () => {
    const before: unknown = Reflect.get(process.report, 'excludeNetwork')
    const { call } = inPackage(`process.report.excludeNetwork = true
      const { header, sharedObjects } = process.report.getReport()
      return [process.report.excludeNetwork, 'networkInterfaces' in header, Array.isArray(sharedObjects), header.glibcVersionRuntime]`)
    const { result } = await evaluate(`return ${call}`)
    expect(result).toEqual([true, false, true, process.report.getReport().header.glibcVersionRuntime])
    expect([Reflect.get(process.report, 'excludeNetwork'), warnings]).toEqual([before, []])
  })

  it.each(['javascriptHeap', 'header.dumpEventTime'])('warns if a package reads %s', async (field) => {
    expect(
      (await evaluate(`return ${inPackage(`return process.report.getReport().${field}`).call}`)).result,
    ).toBeDefined()
    expect(warnings).toEqual([expect.stringMatching(/measures the real process.*@scope\/tool/)])
  })
})

it('A package can unref the pipes of a child that did not start', async () => {
  const { path, call } = inPackage(`const child = cp.spawn(missing)
    for (const pipe of child.stdio) pipe.ref().unref()
    return new Promise((resolve) => child.on('error', ({ code }) => resolve(code)))`)
  expect([(await evaluate(`return ${call}`)).result, await require(path)()]).toEqual(['ENOENT', 'ENOENT'])
})
