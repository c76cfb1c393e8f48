import { spawnSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { answersNode } from '../hosts.ts'
import { entryFiles } from './programs.ts'

answersNode()
const save = entryFiles()
const member = (options: string) => `import { Cluster } from 'rollcall'
  const cluster = new Cluster({ host: '127.0.0.1', port: 0, ${options} }); await cluster.start();`

it.each(
  Object.entries({
    'an empty event loop': `process.on('exit', (code) => console.log(code)); process.exitCode = '3'; setInterval(() => {}, 5).unref()`,
    'beforeExit with more work': `let n = 0; process.on('beforeExit', async () => { console.log(n); await 0; if (n++ < 2) setTimeout(() => {}, 1) })`,
    'exit in a timer': `setTimeout(() => { process.exit(258); console.log('late') }, 1); setTimeout(() => console.log('late'), 20)`,
    'a caught exit': `try { process.exit(4) } catch { console.log('late'); process.exit(5) }`,
    'exit in a tick': `process.on('uncaughtException', () => console.log('late')); process.nextTick(() => process.exit(4))`,
    'exit in an exit listener': `process.on('exit', () => process.exit(7)).on('exit', () => console.log('late')); process.exit(1)`,
    'an invalid exit code': `for (const code of ['x', 1.5]) try { process.exit(code) } catch (error) { console.log(error.code) }`,
    'an unsettled top-level await': `await new Promise(() => {})`,
    'imports of process and console': `import p, { env, argv, exit, stdout } from 'node:process'; import c, { log } from 'node:console'
    log(p === process, env.A, argv.slice(2)); c.log(1); stdout.write('x'); p.exitCode = 6; exit()`,
    'env and IPC': `process.env.B = 1; console.log([process.env.B, process.env.HOME, process.send], String(process))`,
    stdin: `for await (const chunk of process.stdin) console.log(chunk); console.log('end')`,
    'a pipeline to stdout': `import { pipeline } from 'node:stream/promises'; import { Readable } from 'node:stream'
    Readable.from(['a']).on('end', () => setTimeout(() => pipeline(Readable.from(['b']), process.stdout).then(() => process.exit(2)), 1)).pipe(process.stdout)`,
    'uncaught errors': `process.on('uncaughtException', (error, origin) => console.log(error.code ?? error.message, origin))
    setTimeout(() => { setTimeout(async () => { throw 1 }, 1); throw new Error('timer') }, 20); throw new Error('entry')`,
    'an error after a top-level await': `process.on('uncaughtException', (_, origin) => console.log(origin)); await 1; throw new Error()`,
    'a rejection': `const p = Promise.reject(1); process.on('unhandledRejection', (reason, promise) => console.log(reason, promise === p))`,
    'a warning': `process.on('warning', (warning) => console.log(warning.name, warning.code)); process.emitWarning('x', 'Custom', 'C1')`,
    'a re-raised signal': `process.on('exit', () => console.log('late')); setInterval(() => {}, 50)
    process.once('SIGHUP', (...given) => { console.log(given); process.kill(process.pid, 'SIGHUP') }); process.kill(process.pid, 1)`,
    'invalid signals': `for (const use of [() => process.on('SIGKILL', () => {}), () => process.kill(process.pid, 'SIGNO')])
    try { use() } catch (error) { console.log(error.code) }`,
    'an unreferenced member': member('unref: true'),
    'an unreferenced thread': member('unref: true, thread: true'),
    'a thread that leaves': `${member('thread: true')} await cluster.leave(); console.log('left')`,
    leaveOn: `${member(`leaveOn: ['SIGTERM']`)} cluster.on('close', () => console.log('closed')); process.kill(process.pid)`,
    'leaveOn with a listener': `${member(`leaveOn: ['SIGTERM']`)} process.on('SIGTERM', () => console.log('heard')); process.kill(process.pid)`,
  }),
)('A program prints and ends as on Node with %s', async (_, source) => {
  const program = { entry: save(source), env: { A: 'a' }, argv: ['one'] }
  const real = spawnSync(process.execPath, [program.entry, ...program.argv], { env: program.env, encoding: 'utf8' })
  await using sim = new Simulation({ seed: 1, members: 1, program: () => program })
  await sim.run(3000)
  expect(sim.process('m0')).toMatchObject({
    stdout: real.stdout,
    exitCode: real.status ?? undefined,
    signal: real.signal ?? undefined,
  })
})

it('An exit listener sees the same exit code after an uncaught error as on Node', async () => {
  const entry = save(`process.on('exit', (code) => console.log(code, process.exitCode)); process.exitCode = 5
    setTimeout(() => { throw new Error('crash') }, 7)`)
  const real = spawnSync(process.execPath, [entry], { env: {}, encoding: 'utf8' })
  await using sim = new Simulation({ seed: 1, members: 1, program: () => ({ entry }) })
  await expect(sim.run(3000)).rejects.toThrow('crash')
  expect(sim.process('m0').stdout).toBe(real.stdout)
})
