import { existsSync, readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { ORDINARY_KEY } from '../../../ordinary.ts'
import { answersNode } from '../hosts.ts'
import { entryFiles } from '../process/programs.ts'

answersNode()

const entry = entryFiles()(`import { lookup } from 'node:dns/promises'
import fs from 'node:fs'
import { hostname } from 'node:os'
import { Cluster } from 'rollcall'
const { FILE, SEEDS, THREAD, INSTALLS, DELETES } = process.env
if (INSTALLS) {
  const peers = [{ address: (await lookup('m0', { family: 4 })).address + ':7390', seenAtMs: Date.now() }]
  fs.writeFileSync(FILE, JSON.stringify({ type: 'rollcall-peers', format: 1, cluster: 'shop', peers }))
}
if (DELETES) fs.rmSync(FILE)
export const saved = () => JSON.parse(fs.readFileSync(FILE, 'utf8')).peers.length
const options = { name: hostname(), cluster: 'shop', keys: '${ORDINARY_KEY}', thread: THREAD === 'true' }
await new Cluster({ ...options, seeds: SEEDS ? [SEEDS] : [], seedsFile: FILE }).start()`)

/** `env` applies to the next process of `m1`. */
function simulate(FILE: string, thread: boolean, first: object, seed = 1) {
  const state = { env: first, warnings: [] }
  const program = (host) => ({ entry, env: { FILE, THREAD: String(thread), ...(host === 'm1' && state.env) } })
  const sim = new Simulation({ seed, members: 2, program })
  sim.on('warning', (_, { code, message }) => code === 'ROLLCALL_SEEDS_FILE' && state.warnings.push(message))
  return Object.assign(state, { sim, [Symbol.asyncDispose]: () => sim[Symbol.asyncDispose]() })
}

/** Restarts `m1` at an address that `m0` does not know, and returns the size of its list. */
async function sizeAfterRestart(run, env: object) {
  run.env = env
  run.sim.restart('m1', { newAddress: true })
  await run.sim.run(5000)
  return run.sim.cluster('m1').size
}

describe.each([false, true])("A program's seedsFile, with thread: %s,", (thread) => {
  it('gives the member the peers that the program has written', async () => {
    await using run = simulate('peers.json', thread, { INSTALLS: '1' })
    await run.sim.run(5000)
    expect([run.sim.cluster('m1').size, run.warnings, existsSync('peers.json')]).toEqual([2, [], false])
  })

  it.each(['peers.json', '/data/peers.json', '/var/lib/rollcall-shop/state/peers.json'])(
    'can be read and deleted at %s',
    async (file) => {
      await using run = simulate(file, thread, { SEEDS: 'm0' })
      await run.sim.run(5000)
      expect(await run.sim.call('m1', ({ saved }) => saved())).toBe(1)
      expect(await sizeAfterRestart(run, {})).toBe(2)
      expect(await sizeAfterRestart(run, { DELETES: '1' })).toBe(1)
      expect([run.warnings, existsSync(file)]).toEqual([[], false])
    },
  )
})

describe("A program's seedsFile", () => {
  it.each([1, 2, 3, 4, 5, 6])('survives a power cut (seed %i)', async (seed) => {
    await using run = simulate('/var/lib/rollcall-shop/peers.json', false, { SEEDS: 'm0' }, seed)
    await run.sim.run(5000)
    run.sim.vanish('m1')
    expect(await sizeAfterRestart(run, {})).toBe(2)
  })

  it('cannot be written to a full disk, or to a missing folder of the project', async () => {
    await using full = simulate('peers.json', false, { SEEDS: 'm0' })
    full.sim.fillDisk('m1', 5000)
    await full.sim.run(5000)
    expect(full.warnings).toEqual([expect.stringContaining('ENOSPC')])
    await using missing = simulate('missing/peers.json', false, { SEEDS: 'm0' })
    await missing.sim.run(5000)
    expect(missing.warnings).toContainEqual(expect.stringContaining('ENOENT'))
  })

  it('is no write of the service, and repeats with its seed', async () => {
    const hashes = []
    for (const _ of [1, 2]) {
      await using run = simulate('peers.json', false, { SEEDS: 'm0' })
      const moments = []
      run.sim.on('moment', (_host, moment) => void moments.push(moment))
      await run.sim.run(5000)
      expect([moments, run.sim.record.diskWriters.size]).toEqual([[], 0])
      hashes.push(run.sim.traceHash)
    }
    expect(hashes[0]).toBe(hashes[1])
  })
})

it("A service's seedsFile below /data is on its disk too", async () => {
  await using sim = new Simulation({
    seed: 1,
    members: 2,
    options: () => ({ cluster: 'shop', seedsFile: '/data/peers.json' }),
    service: () => ({ saved: () => JSON.parse(readFileSync('/data/peers.json', 'utf8')).peers.length }),
  })
  await sim.run(5000)
  expect(await sim.call('m1', ({ saved }) => saved())).toBe(1)
})
