import { hasSubscribers } from 'node:diagnostics_channel'
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { pretendPlatform } from '../../../pretend-platform.ts'
import { answersNode } from '../hosts.ts'
import { entryFiles } from '../process/programs.ts'

answersNode()
const save = entryFiles()

/** What two hosts print before they exit with code 0. */
async function outputs(source: string) {
  const entry = save(source)
  await using sim = new Simulation({ seed: 1, members: 2, program: (name) => ({ entry, argv: ['--name', name] }) })
  await sim.run(2000)
  const processes = ['m0', 'm1'].map((name) => sim.process(name))
  expect(processes.map(({ exitCode }) => exitCode)).toEqual([0, 0])
  return processes.map(({ stdout }) => stdout.trim())
}

describe('A program', () => {
  it('has its own global HTTPS agent, which it can replace', async () => {
    expect(
      await outputs(`import https from 'node:https'
      const uses = (https.globalAgent.uses = (https.globalAgent.uses ?? 0) + 1)
      https.globalAgent = { protocol: 'https:', addRequest: () => console.log(uses, process.argv[3]) }
      setTimeout(() => {
        https.get('https://api.test')
        process.exit()
      }, 500)`),
    ).toEqual(['1 m0', '1 m1'])
  })

  it('parses its own arguments', async () => {
    expect(
      await outputs(`import { parseArgs } from 'node:util'
      console.log(parseArgs({ options: { name: { type: 'string' } } }).values.name)`),
    ).toEqual(['m0', 'm1'])
  })

  it('can write to its temporary directory', async () => {
    expect(
      await outputs(`import fs from 'node:fs'; import os from 'node:os'
      fs.writeFileSync(os.tmpdir() + '/' + process.argv[3], '')
      console.log(...fs.readdirSync(os.tmpdir()))`),
    ).toEqual(['m0', 'm1'])
  })

  it('has the line ending and the signal numbers of Linux', async () => {
    const [output] = await outputs(`import os, { EOL, constants } from 'node:os'
      process.on('SIGUSR2', (...given) => console.log(...given, JSON.stringify(EOL + os.EOL)))
      process.kill(process.pid, constants.signals.SIGUSR2)
      setTimeout(() => {}, 100)`)
    expect(output).toBe(String.raw`SIGUSR2 12 "\n\n"`)
  })

  it('keeps what it wrote in synchronous mode when its machine vanishes', async () => {
    const entry = save(`import fs from 'node:fs'
      if (fs.existsSync('/data/log')) console.log(fs.readFileSync('/data/log', 'utf8'))
      else {
        fs.writeFileSync('/data/log', '')
        fs.fsyncSync(fs.openSync('/data', 'r'))
        fs.writeSync(fs.openSync('/data/log', 'as'), 'kept')
      }
      setInterval(() => {}, 1000)`)
    for (let seed = 1; seed <= 8; seed++) {
      await using sim = new Simulation({ seed, members: 1, program: () => ({ entry }) })
      await sim.run(100)
      sim.vanish('m0')
      sim.restart('m0')
      await sim.run(100)
      expect(sim.process('m0').stdout).toBe('kept\n')
    }
  })

  it('ends by the signal of leaveOn, also when the simulator runs on Windows', async () => {
    const entry = save(`import { Cluster } from 'rollcall'
      await new Cluster({ leaveOn: ['SIGTERM'] }).start()`)
    await using sim = new Simulation({ seed: 1, members: 1, program: () => ({ entry }) })
    await sim.run(1000)
    pretendPlatform('win32')
    sim.signal('m0', 'SIGTERM')
    await sim.run(5000)
    expect(sim.process('m0').signal).toBe('SIGTERM')
  })

  it('finds /proc by a path that it has joined', async () => {
    const [output] = await outputs(`import fs from 'node:fs'; import path from 'node:path'
      console.log(...fs.readdirSync(path.join('/proc', 'self', 'fd')))`)
    expect(output).toBe('0 1 2 3')
  })

  it('gets only its own diagnostics, until it unsubscribes or ends', async () => {
    expect(
      await outputs(`import { channel } from 'node:diagnostics_channel'
      const own = channel('per-process'), print = (message) => console.log(message)
      own.subscribe(print)
      own.subscribe(() => {})
      setTimeout(() => own.publish(process.argv[3]), 100)
      setTimeout(() => { own.unsubscribe(print); own.publish('late') }, 200)`),
    ).toEqual(['m0', 'm1'])
    expect(hasSubscribers('per-process')).toBe(false)
  })

  it('has its own global agent and stack formatter', async () => {
    expect(
      await outputs(`import http from 'node:http'
      http.globalAgent.label = process.argv[3]
      Error.prepareStackTrace = ((name) => () => name)(process.argv[3])
      setTimeout(() => console.log(http.get('http://m0').on('error', () => {}).agent.label, new Error().stack), 100)`),
    ).toEqual(['m0 m0', 'm1 m1'])
  })

  it('leaves no changed defaults to the next run', async () => {
    const source = `import events from 'node:events'; import util from 'node:util'
      console.log(events.defaultMaxListeners++, Error.stackTraceLimit++, util.inspect.defaultOptions.depth++)`
    expect(await outputs(source)).toEqual(await outputs(source))
  })

  it('compiles WebAssembly in no virtual time', async () => {
    expect(
      await outputs(`const before = Date.now()
      const { module } = await WebAssembly.instantiate(Uint8Array.of(0, 97, 115, 109, 1, 0, 0, 0))
      console.log(await WebAssembly.instantiate(module) instanceof WebAssembly.Instance, Date.now() - before)`),
    ).toEqual(['true 0', 'true 0'])
  })

  it('learns that a rejection was handled late', async () => {
    expect(
      await outputs(`process.on('unhandledRejection', (_, promise) => setTimeout(() => promise.catch(() => {}), 5))
      process.on('rejectionHandled', () => console.log('handled'))
      Promise.reject(new Error('late'))`),
    ).toEqual(['handled', 'handled'])
  })

  it('exits from a loop that catches every error', async () => {
    expect(
      await outputs(`import { setTimeout } from 'node:timers/promises'
      for (let round = 0; ; round++) {
        try {
          if (round > 0) process.exit()
          console.log(await setTimeout(10, 'polled'))
        } catch (error) { console.log(error) }
      }`),
    ).toEqual(['polled', 'polled'])
  })
})
