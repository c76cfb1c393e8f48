import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { ROOT } from '../../repository.ts'
import { answersNode, hosts } from './hosts.ts'

answersNode()

it('A service that calls itself back without end is named', { timeout: 60_000 }, async () => {
  const again = (): void => randomBytes(1, again)
  await expect(hosts({ a: () => {}, b: again }).run(1000)).rejects.toMatchObject({
    code: 'SIMULATION_STUCK', message: expect.stringContaining('b has asked 100000 times at one time to be called back at once'),
  })
})

it('A service that loops without a pause ends the program, which names it', { timeout: 120_000 }, () => {
  const { stderr, signal } = spawnSync(process.execPath, [join(ROOT, 'dist/test/sim/node/loop.js')], { encoding: 'utf8' })
  expect({ stderr, signal }).toEqual({ stderr: 'SIMULATION_STUCK: b was called, and nothing else has run for 1 s\n', signal: 'SIGKILL' })
})
