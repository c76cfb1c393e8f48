import childProcess from 'node:child_process'
import { type FileHandle, open } from 'node:fs/promises'
import http from 'node:http'
import net from 'node:net'
import { describe, expect, it } from 'vitest'
import { install } from '../../../sim/node/install.ts'
import { privateParts } from '../../../sim/node/private-parts.ts'
import { answersNode, hosts } from './hosts.ts'

answersNode()

describe('What cannot be simulated ends the run, with the line that used it', () => {
  it.each<readonly [what: string, use: () => unknown]>([
    ['a pipe', () => net.connect('/tmp/none')],
    ['a pipe', () => http.createServer().listen('/tmp/none')],
    ['process.exit', () => process.exit()],
    ['process.chdir', () => process.chdir('..')],
    ['a real process', () => childProcess.spawn(process.execPath, ['--version'])],
  ])('%s', async (what, use) => {
    const sim = hosts({ a: () => void setTimeout(() => void use(), 10), b: () => {} })
    await expect(sim.run(1000)).rejects.toMatchObject({
      code: 'SIMULATION_OUTSIDE', message: expect.stringContaining(`a used ${what}, which cannot be simulated`), cause: { stack: expect.stringMatching(/^Error: .*\n +at .*refusals\.test|undici/) },
    })
  })

  it('a connection that a module keeps for all hosts', async () => {
    let kept: net.Socket | undefined
    const ask = (): unknown => (kept ??= net.connect(80, 'a')).write('hello')
    const sim = hosts({ a: () => net.createServer().listen(80), b: () => void setTimeout(ask, 100), c: () => void setTimeout(ask, 200) })
    await expect(sim.run(1000)).rejects.toThrow('c used a connection of b, which a module keeps for all hosts, which cannot be simulated')
  })

  it('an open file that a module keeps for all hosts, which would write to the disk of another', async () => {
    let kept: Promise<FileHandle> | undefined
    const write = async (): Promise<unknown> => (await (kept ??= open('/data/log', 'a'))).write('hello')
    const sim = hosts({ a: write, b: () => void setTimeout(() => void write(), 100) })
    await expect(sim.run(1000)).rejects.toThrow('b used an open file of a, which a module keeps for all hosts')
  })
})

it('Signals never come to a simulated host, so a service may listen to them', async () => {
  const before = process.listenerCount('SIGTERM')
  await using sim = hosts({ a: () => void process.once('SIGTERM', () => process.exit()).on('SIGINT', () => {}) })
  await sim.run(100)
  expect(process.listenerCount('SIGTERM')).toBe(before)
})

it.each(['Bun', 'Deno'])('%s is told that Node is needed, and not which internals it lacks', (runtime) => {
  const { _listen2: listen } = net.Server.prototype
  Reflect.deleteProperty(net.Server.prototype, '_listen2')
  process.versions[runtime.toLowerCase()] = '1.5.0'
  try {
    expect(privateParts).toThrow(expect.objectContaining({
      code: 'SIMULATION_NODE', message: expect.stringMatching(new RegExp(`^rollcall/sim/node needs Node, [^_]* ${runtime} [^_]*$`)),
    }))
  } finally {
    delete process.versions[runtime.toLowerCase()]
    Object.assign(net.Server.prototype, { _listen2: listen })
  }
})

it('An older Node is told to upgrade before anything is patched', () => {
  const method = Object.getOwnPropertyDescriptor(Map.prototype, 'getOrInsertComputed')
  Reflect.deleteProperty(Map.prototype, 'getOrInsertComputed')
  try {
    expect(install).toThrow('rollcall needs Node 26 or later')
  } finally {
    Object.defineProperty(Map.prototype, 'getOrInsertComputed', method)
  }
})

it('A Node that lacks what the answers need is refused with the names of that', () => {
  const { _listen2: listen } = net.Server.prototype as unknown as { readonly _listen2: unknown }
  Reflect.deleteProperty(net.Server.prototype, '_listen2')
  try {
    expect(privateParts).toThrow(expect.objectContaining({
      code: 'SIMULATION_NODE', message: `rollcall/sim/node cannot work with Node ${process.version}, which lacks net.Server.prototype._listen2`,
    }))
  } finally {
    Object.assign(net.Server.prototype, { _listen2: listen })
  }
})
