/** Warnings, errors and `why` name the cause that fits. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { sample } from '../full.ts'
import { KEYS } from '../features/topics/support.ts'
import { askWhy, hostOf, OPERATOR, OPERATOR_OPTIONS } from '../programs/why/ask.ts'

describe.each(sample(KEYS))('%s', (_title, keys) => {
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

  describe.each([false, true])('after a removal, with thread: %s', (thread) => {
    async function adviceAfter(fault) {
      const { sim, warnings } = await running(4, () => ({ thread }))
      sim.add(OPERATOR)
      await fault(sim)
      await sim.run(90_000)
      const warning = warnings.find((text) => text.startsWith('ROLLCALL_REMOVED'))
      return { warning, ...(await askWhy(sim, 'm0', ['m1'], keys.keys?.[0])) }
    }

    it('a suspend is named, and the service is not blamed', async () => {
      const { warning, text, cause, fits } = await adviceAfter((sim) => sim.suspend('m0', 20_300))
      expect(warning).toContain('suspended for 20.3 s')
      expect(text).toContain('Its machine was suspended')
      expect(warning + text).not.toMatch(/execSync|thread: true/)
      expect([cause, fits]).toEqual(['stalled', ['frozen', 'waiting']])
    })

    it.each([
      ['pause', ['frozen', 'waiting']],
      ['disconnect', ['dropped']],
    ])('a shortage of CPU comes before the other causes of a %s', async (fault, expected) => {
      const { warning, text, fits } = await adviceAfter(async (sim) => {
        sim.busy('m0', 30_000, { lateMs: 120 })
        await sim.run(9100)
        sim[fault]('m0', 8300)
      })
      expect(warning.match(/CPU limit|thread|network/)[0]).toBe('CPU limit')
      expect(text).toMatch(/1\. It was short of CPU[^]*1\. Raise its CPU limit/)
      expect(fits.slice(0, 2)).toEqual(expected)
    })

    it('a shortage of CPU is named even if every wake-up is seconds late', async () => {
      const { warning, text } = await adviceAfter((sim) => sim.busy('m0', 55_000, { lateMs: 900, datagramMs: 300 }))
      expect(warning).toContain('short of CPU')
      expect(text).toContain('1. It was short of CPU')
    })

    it('an earlier suspend or shortage is not blamed', async () => {
      const { sim, warnings } = await running(4, () => ({ thread }))
      sim.add(OPERATOR)
      sim.suspend('m0', 9100)
      sim.busy('m0', 30_000, { lateMs: 200 })
      await sim.run(90_000)
      sim.pause('m0', 9100)
      await sim.run(20_000)
      const [latest] = (await askWhy(sim, 'm0', ['m1'], keys.keys?.[0])).text.split('\n\n')
      expect(warnings.at(-1)).toContain('stalled or isolated')
      expect(warnings.at(-1) + latest).not.toMatch(/suspended|short of CPU/)
      expect(latest).toContain('`suspicionFactor` on all members')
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
