/** The guarantee that messages slow down before they delay probes, on the slowest uplinks that it covers. */
import { expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { WITH_KEYS } from '../../topics/support.ts'

const KEYS = WITH_KEYS.keys

it.each([
  { profile: 'lan', megabits: 1.3, members: 2, keys: undefined, forMs: 20_000 },
  { profile: 'lan', megabits: 1.3, members: 50, keys: KEYS, forMs: 20_000 },
  { profile: 'fast', megabits: 11, members: 2, keys: KEYS, forMs: 3000 },
  { profile: 'fast', megabits: 11, members: 50, keys: undefined, forMs: 3000 },
])(
  'A publisher fills an uplink of $megabits Mbit/s under $profile, and all $members members stay',
  async ({ profile, megabits, members, keys, forMs }) => {
    await using sim = new Simulation({
      seed: 1,
      members,
      warm: true,
      checks: false,
      options: () => ({ profile, keys }),
    })
    const bytesPerSecond = (megabits * 1e6) / 8
    const seen = { leaves: 0, gaps: 0, bytes: 0 }
    await sim.run(100)
    for (const name of sim.hosts) sim.cluster(name).on('leave', () => seen.leaves++)
    for (const name of sim.hosts.slice(1))
      sim
        .cluster(name)
        .topic('t')
        .on('gap', () => seen.gaps++)
        .subscribe((data) => (seen.bytes += data.length))
    await sim.run(1000)

    sim.uplink('m0', { bytesPerSecond })
    void (async () => {
      for (;;) await sim.cluster('m0').topic('t').publish(new Uint8Array(4000))
    })().catch(({ code }) => expect(code).toBe('ROLLCALL_STATE'))
    await sim.run(forMs)

    expect(seen).toMatchObject({ leaves: 0, gaps: 0 })
    expect(seen.bytes).toBeGreaterThan((0.7 * bytesPerSecond * forMs) / 1000)
  },
)
