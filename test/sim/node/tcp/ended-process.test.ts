/** A fault can end a process in the middle of an event, whose code then runs on. */
import { once } from 'node:events'
import fs from 'node:fs'
import net from 'node:net'
import { expect, it } from 'vitest'
import { answersNode, hosts } from '../hosts.ts'

answersNode()

/** The first process of `a` is killed at a write, just before it calls `then`. */
async function killedBefore(then: () => unknown, b: () => unknown = () => {}) {
  let starts = 0
  const work = (): void => {
    try {
      fs.writeFileSync('/data/state', 'new')
    } finally {
      then()
    }
  }
  const sim = hosts({
    a: () => {
      if (++starts === 1) setTimeout(work, 10)
    },
    b,
  })
  sim.on('moment', (host, moment) => {
    if (moment === 'write') sim.crash(host)
  })
  await sim.run(100)
  expect(sim.running).toEqual(['b'])
  return sim
}

it('An ended process takes no port from its successor', async () => {
  const sim = await killedBefore(() => net.createServer().listen(80))
  sim.restart('a')
  await sim.run(100)
  await expect(sim.call('a', () => once(net.createServer().listen(80), 'listening'))).resolves.toEqual([])
})

it('An ended process opens no connection', async () => {
  let accepted = 0
  await killedBefore(
    () => net.connect(80, '10.0.0.2'),
    () => net.createServer(() => accepted++).listen(80),
  )
  expect(accepted).toBe(0)
})
