/** Warnings, errors and `why` name the cause that fits. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { KEYS } from '../layers/topics/support.ts'
import { askWhy, hostOf, OPERATOR, OPERATOR_OPTIONS } from '../programs/why/ask.ts'

describe.each(KEYS)('%s', (_title, keys) => {
  async function running(members, options = () => ({})) {
    const sim = new Simulation({
      seed: 7,
      members,
      checks: false,
      options: (host) => (host === OPERATOR ? OPERATOR_OPTIONS : { ...keys, ...options() }),
    })
    await sim.runUntil(() => sim.converged(), { withinMs: 20_000 })
    await sim.run(1370)
    const warnings: string[] = []
    sim.cluster('m0').on('warning', ({ code, message }) => warnings.push(`${code} ${message}`))
    return { sim, warnings, sendWarnings: () => warnings.filter((text) => text.startsWith('ROLLCALL_SEND')) }
  }

  /** The sends of m0 to that host fail from now on. Returns how many have. */
  function breakRoute(sim, host, code) {
    const { machine } = sim.memberOf('m0')
    const { network } = sim.surroundingsOf('m0')
    const [send, address] = [network.send.bind(network), hostOf(sim, host)]
    let failures = 0
    network.send = (from, bound, to, bytes) =>
      from === machine && to.host === address ? (failures++, code) : send(from, bound, to, bytes)
    return () => failures
  }

  describe('a broken route', () => {
    it.each(['EINVAL', 'EHOSTUNREACH'])('to a removed member (%s) gives no warning', async (code) => {
      const { sim, warnings } = await running(3)
      sim.crash('m2')
      await sim.run(9130)
      const failures = breakRoute(sim, 'm2', code)
      await sim.run(203_700)
      expect(failures()).toBeGreaterThan(0)
      expect(warnings).toEqual([])
    })

    it('to a crashed member is reported only until its removal, without blaming the option host', async () => {
      const { sim, sendWarnings } = await running(3)
      sim.vanish('m2')
      breakRoute(sim, 'm2', 'EINVAL')
      await sim.run(203_700)
      expect(sendWarnings()).toEqual([expect.stringContaining('blackhole route')])
      expect(sendWarnings()[0]).not.toContain('option host')
    })

    it('is still reported if it keeps a running member out', async () => {
      const { sim, sendWarnings } = await running(3)
      sim.cut(['m1'], ['m2'])
      breakRoute(sim, 'm2', 'EINVAL')
      await sim.run(203_700)
      expect(sim.cluster('m0').member('m2')).toBeUndefined()
      expect(sendWarnings().length).toBeGreaterThan(2)
    })

    it('is still reported by a member without peers', async () => {
      const { sim, sendWarnings } = await running(2)
      sim.crash('m1')
      await sim.run(9130)
      breakRoute(sim, 'm1', 'ENETUNREACH')
      await sim.run(61_300)
      expect(sendWarnings()[0]).toContain('no route')
    })
  })

  it('the last replica is told once that its warning is normal', async () => {
    let seeds = ['10.0.0.1', '10.0.0.2']
    const { sim, warnings } = await running(2, () => ({ seeds: () => seeds }))
    sim.leave('m1')
    seeds = [hostOf(sim, 'm0')]
    await sim.run(303_700)
    expect(warnings).toEqual([expect.stringMatching(/^ROLLCALL_ADDRESS .*normal for a single replica/)])
  })

  it.each([37, 430, 910])('a request to a killed process names a crash first after %i ms', async (timeoutMs) => {
    const { sim } = await running(3, () => ({ probeIntervalMs: 5000 }))
    sim.crash('m2')
    const error = await sim.settle(
      sim
        .cluster('m0')
        .ask('m2', 1, { timeoutMs })
        .catch((reason) => reason),
    )
    expect(error.code).toBe('ROLLCALL_TIMEOUT')
    expect(error.message.match(/crash|event loop|firewall|slow/)[0]).toBe('crash')
  })

  it.each(['crash', 'vanish'])('why drops the firewall after a %s, once a new instance has answered', async (fault) => {
    const { sim } = await running(3)
    sim.add(OPERATOR)
    const why = async () => (await askWhy(sim, 'm2', ['m0'], keys.keys?.[0])).text
    sim[fault]('m2')
    await sim.run(13_700)
    expect(await why()).toContain('firewall')
    sim.restart('m2')
    await sim.run(4310)
    const text = await why()
    expect(text).toMatch(/as a new process[^]*killed or crashed/)
    expect(text).not.toContain('firewall')
  })
})
