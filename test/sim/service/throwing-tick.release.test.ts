/** A tick that throws leaves its async context behind, and a connection that is accepted later inherits it. */
import fs from 'node:fs'
import type net from 'node:net'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { project } from '../node/projects.ts'
import { connect } from './real-connection.ts'

/** Node postpones the ticks after the first, so some throw outside every callback that would restore the context. */
function throwInTicks(): void {
  for (let count = 0; count < 8; count++) process.nextTick(() => JSON.parse('{'))
}

function tryToWrite(socket: net.Socket): string {
  try {
    socket.write('text')
    return 'written'
  } catch (error) {
    return String(error)
  }
}

it.each([
  ['a host', (sim) => sim.at(10, () => sim.service('m0').fail())],
  ['a condition', (sim) => sim.always('throws later', () => (sim.now > 10 && throwInTicks()) || true)],
])('A real server of the test replies after a tick of %s has thrown', async (_, arrange) => {
  await using sim = new Simulation({ seed: 1, members: 1, service: () => ({ fail: throwInTicks }) })
  arrange(sim)
  await expect(sim.run(3000)).rejects.toMatchObject({ code: 'SIMULATION_UNCAUGHT' })

  const { client, accepted } = await connect()
  const socket = await accepted
  client.write('request')
  expect(await new Promise((resolve) => socket.once('data', () => resolve(tryToWrite(socket))))).toBe('written')
})

it('A real watcher of a host is still refused after its listener has thrown', async () => {
  const [{ client }, file] = [await connect(), join(project({ data: '' }), 'data')]
  let [changes, outcome, watcher] = [0, '', undefined]
  const onChange = () => {
    if (++changes === 1) throw new Error('once')
    outcome = tryToWrite(client)
  }
  await using failed = new Simulation({ seed: 1, members: 1, service: () => void (watcher = fs.watch(file, onChange)) })
  await expect(failed.run(3000)).rejects.toMatchObject({ code: 'SIMULATION_OUTSIDE' })
  onTestFinished(() => watcher.close())

  // Only a run in progress takes an uncaught error. Each promise makes it yield to real I/O.
  await using next = new Simulation({ seed: 1, members: 2, service: () => ({}) })
  next.always('yields', () => Promise.resolve() instanceof Promise)
  for (const ms of [10, 5000]) next.at(ms, () => fs.appendFileSync(file, 'more'))
  await next.runUntil(() => outcome !== '', { withinMs: 3_600_000 })
  expect(outcome).toContain('a real connection')
})
