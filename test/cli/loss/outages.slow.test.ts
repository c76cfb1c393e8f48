/** The commands under longer losses and at a distance: what they conclude, what they admit, and how long they wait. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { survey } from '../../../src/cli/keys/survey.ts'
import { seedOf } from '../../../src/cli/targets.ts'
import { resolveOptions } from '../../../src/cluster/options.ts'
import { ORDINARY_KEY, podName } from '../../ordinary.ts'
import { hostOf, OPERATOR } from '../../programs/why/ask.ts'
import { Operator, PEER, SEED, THIRD } from './operator.ts'

beforeEach(() => void vi.stubEnv('ROLLCALL_KEY', ORDINARY_KEY))
afterEach(() => vi.unstubAllEnvs())

const COMMANDS = [['check'], ['members'], ['history'], ['why', THIRD]]
const NEWCOMER = podName(3)
const BALANCER = '10.96.0.10'
const SPLIT = 'The cluster is split'

/** Loses the first `count` datagrams that match. */
const first = (count, matches) => (packet) => matches(packet) && count-- > 0

const closedPorts = (count) => Array.from({ length: count }, (_, index) => `${SEED}:${7391 + index}`)

/** Gives the address of each member in turn. */
function inTurn(sim) {
  let count = 0
  return () => hostOf(sim, [SEED, PEER, THIRD][count++ % 3])
}

/** Translates {@link BALANCER} to one member for each socket, as connection tracking does. */
const balanced =
  (bind, next, isUp = () => true) =>
  async (options, handlers) => {
    let backend
    const outbound = (to) => (to.host === BALANCER ? { ...to, host: (backend ??= next()) } : to)
    const inbound = (from) => (from.host === backend ? { ...from, host: BALANCER } : from)
    const datagram = (from, ...rest) => handlers.datagram(inbound(from), ...rest)
    const transport = await bind(options, { ...handlers, datagram })
    for (const method of ['send', 'sendConnected']) {
      const send = transport[method].bind(transport)
      transport[method] = (to, ...rest) => (to.host !== BALANCER || isUp()) && send(outbound(to), ...rest)
    }
    return transport
  }

describe.each(COMMANDS)('%s', (...words) => {
  it('gets the list of a seed whose first reply goes to the connected socket', async () => {
    await using operator = await Operator.beside()
    for (let count = 1; count <= 4; count++) {
      const isLost = first(count, ({ kind }) => kind === 'hello')
      expect(await operator.run(words, [SEED], isLost)).toMatchObject({ status: 'passed', errors: '', warnings: [] })
    }
  })

  it('names a split although the first three copies of the other side’s list are lost', async () => {
    await using operator = await Operator.beside({ state: 'split' })
    const isLost = first(3, ({ kind, from }) => kind === 'page' && from === THIRD)
    expect((await operator.run(words, [SEED], isLost)).text).toContain(SPLIT)
  })

  it('names a split that is older than its seed', async () => {
    await using operator = await Operator.beside({ state: 'split' })
    const { sim } = operator
    sim.add(NEWCOMER)
    sim.cut([NEWCOMER], [THIRD], { both: true })
    await sim.runUntil(() => sim.cluster(NEWCOMER).size === 3)
    await sim.run(3170)
    expect((await operator.run(words, [NEWCOMER])).text).toContain(SPLIT)
  })

  it.each([
    [[SEED], { [SEED]: 510, [THIRD]: 530 }],
    [[SEED, THIRD], { [THIRD]: 1130 }],
  ])('waits for a far seed beside a near member (%#)', async (seeds, roundTripsMs) => {
    await using operator = await Operator.beside({ state: 'split', roundTripsMs })
    expect((await operator.run(words, seeds)).text).toContain(SPLIT)
  })

  it('names a split from far away', async () => {
    const roundTripsMs = { [SEED]: 810, [PEER]: 830, [THIRD]: 990 }
    await using operator = await Operator.beside({ state: 'split', roundTripsMs, options: { profile: 'wan' } })
    expect(await operator.run(words)).toMatchObject({ status: 'passed', text: expect.stringContaining(SPLIT) })
  })
})

describe('history', () => {
  it('waits for a seed that opens its port within half a second', async () => {
    await using operator = await Operator.beside({ state: 'crashed' })
    const { sim } = operator
    sim.at(sim.now + 430, () => sim.restart(THIRD))
    expect(await operator.run(['history'], [THIRD])).toMatchObject({ status: 'passed' })
  })

  it('finds three closed ports of one host at once', async () => {
    await using operator = await Operator.beside()
    const { status, tookMs } = await operator.run(['history'], closedPorts(3))
    expect(status).toBe('unreached')
    expect(tookMs).toBeLessThan(550)
  })

  it('waits for a seed that stalls after its first reply', async () => {
    await using operator = await Operator.beside()
    const { sim } = operator
    sim.at(sim.now + 0.6, () => sim.pause(SEED, 3170))
    const { status, tookMs } = await operator.run(['history', '--patience', '10s'])
    expect([status, tookMs > 3170]).toEqual(['passed', true])
  })

  it.each([
    [4130, 'passed'],
    [Infinity, 'unreached'],
  ])('requests a list until the patience ends (outage: %d ms)', async (outageMs, expected) => {
    await using operator = await Operator.beside()
    const isLost = ({ kind }, _, elapsedMs) => kind === 'want' && elapsedMs < outageMs
    const { status, tookMs } = await operator.run(['history'], [SEED], isLost)
    expect(status).toBe(expected)
    expect(tookMs).toBeLessThan(5100)
  })
})

describe('check', () => {
  it.each([2, 4])('finds %d closed ports of one host', async (count) => {
    await using operator = await Operator.beside()
    const { text } = await operator.run(['check'], closedPorts(count))
    expect(text.match(/nothing is listening on this port/g)).toHaveLength(count)
  })

  it.each([
    ['a lost hello', {}, 2],
    ['a round trip of 310 ms', { [SEED]: 310 }, 0],
  ])('makes no guess because of %s, however short the patience', async (_, roundTripsMs, lost) => {
    await using operator = await Operator.beside({ roundTripsMs })
    const isLost = first(lost, ({ kind }) => kind === 'hello')
    const { text, warnings } = await operator.run(['check', '--patience', '500ms'], [SEED], isLost)
    expect([warnings, text]).toEqual([[], expect.stringContaining('a member replied good')])
  })

  it('names a split of over an hour only if it has a seed on each side', async () => {
    await using operator = await Operator.beside({ state: 'split' })
    await operator.sim.run(3_670_000)
    expect((await operator.run(['check'])).text).toContain('a list of 2 members good')
    expect((await operator.run(['check'], [SEED, THIRD])).text).toContain(SPLIT)
    for (const command of ['members', 'history']) expect((await operator.run([command])).text).toContain(SPLIT)
  })

  it('has no doubt of the list if the port of a removed member is closed', async () => {
    await using operator = await Operator.beside({ state: 'crashed' })
    const { text, tookMs } = await operator.run(['check'])
    expect(text).toContain('good list: received a list of 2 members good')
    expect(tookMs).toBeLessThan(200)
  })

  it.each([
    ['is gone', { state: 'vanished' }],
    ['is too far away', { state: 'split', roundTripsMs: { [THIRD]: 470 } }],
  ])('names a removed member, and does not wait long, if its host %s', async (_, setting) => {
    await using operator = await Operator.beside(setting)
    const { text, status, tookMs } = await operator.run(['check'])
    expect(text).toContain(`good list: received a list of 2 members; no reply from ${THIRD}, which`)
    expect([status, /note|wrong/.test(text)]).toEqual(['passed', false])
    expect(tookMs).toBeLessThan(450)
  })

  it('keeps waiting for a far side whose only reply in time goes to the connected socket', async () => {
    await using operator = await Operator.beside({ state: 'split', roundTripsMs: { [THIRD]: 220 } })
    let hellos = 0
    const isLost = ({ kind, to }) => kind === 'hello' && to === THIRD && [1, 3].includes(hellos++)
    expect((await operator.run(['check'], [SEED], isLost)).text).toContain(SPLIT)
  })

  it('notes a removed member that replies, but whose list never arrives', async () => {
    await using operator = await Operator.beside({ state: 'split' })
    const { text, status } = await operator.run(
      ['check'],
      [SEED],
      ({ kind, from }) => kind === 'page' && from === THIRD,
    )
    expect(text).toMatch(
      new RegExp(`received a list of 2 members good .* note list: the cluster may be split: .*${THIRD}`),
    )
    expect(status).toBe('passed')
  })

  it('names a seed that replied too late to be compared', async () => {
    await using operator = await Operator.beside({ state: 'split' })
    const { text, status } = await operator.run(['check'], [SEED], (_, __, elapsedMs) => elapsedMs < 1630)
    expect(status).toBe('passed')
    expect(text).toContain(`received a list of 2 members; ${SEED} replied too late to be checked for a split`)
  })

  it('has no doubt of the list if a seed is late at only one of its addresses', async () => {
    await using operator = await Operator.beside()
    const { sim } = operator
    const upAtMs = sim.now + 1930
    const isUp = () => sim.now > upAtMs
    operator.overrides = ({ bind }) => ({ bind: balanced(bind, () => hostOf(sim, SEED), isUp) })
    expect((await operator.run(['check', BALANCER], [SEED])).text).toContain('a list of 3 members good')
  })

  it('has no doubt of the list if each lookup of its seed finds other members', async () => {
    await using operator = await Operator.beside()
    const next = inTurn(operator.sim)
    operator.overrides = () => ({ resolve: async (host) => [host === 'gossip.example' ? next() : host] })
    expect((await operator.run(['check', 'gossip.example'], [])).text).toContain('a list of 3 members good')
  })

  it('has no doubt of the list if a load balancer sends each socket to another member', async () => {
    await using operator = await Operator.beside()
    const next = inTurn(operator.sim)
    operator.overrides = ({ bind }) => ({ bind: balanced(bind, next) })
    expect((await operator.run(['check', BALANCER], [])).text).toContain('a list of 3 members good')
  })

  it('does not fail a seed because only the other side of a split is there to ask', async () => {
    await using operator = await Operator.beside({ state: 'split' })
    const isLost = ({ to }) => to === PEER
    expect(await operator.run(['check'], [SEED], isLost)).toMatchObject({ status: 'passed' })
    // The member that is alone on its side is unlisted indeed.
    const { text } = await operator.run(['check'], [SEED, THIRD], isLost)
    expect(text.match(/wrong list: \S+/g)).toEqual([`wrong list: ${THIRD}`])
  })

  it('makes no member warn if any second of its traffic is lost', async () => {
    await using operator = await Operator.beside()
    const { datagrams } = await operator.run(['check'])
    for (let from = 0; from < datagrams; from++) {
      let untilMs
      const isLost = (_, index, elapsedMs) => index >= from && elapsedMs < (untilMs ??= elapsedMs + 1030)
      expect(await operator.run(['check'], [SEED], isLost)).toMatchObject({ status: 'passed', warnings: [] })
    }
  })

  it('admits its guesses if a member replies only after them', async () => {
    await using operator = await Operator.beside()
    expect((await operator.run(['check'])).text).not.toContain('may warn')
    operator.sim.pause(SEED, 2930)
    const { text, status } = await operator.run(['check'])
    expect([status, text]).toEqual(['passed', expect.stringMatching(/good port: a member replied\. .* may warn/)])
  })

  it.each([
    ['without keys', { keys: [] }, '5s', 'its members have no keys', 2490],
    ['without keys', { keys: [] }, '1m', 'its members have no keys', 2490],
    ['without keys', { keys: [] }, '500ms', 'its members have no keys', 520],
    ['with the default name', { cluster: undefined }, '5s', 'they use the default cluster name', 1520],
  ])('recognises a cluster %s (%j, patience: %s)', async (_, options, patience, finding, afterMs) => {
    await using operator = await Operator.beside({ options })
    const { text, status, tookMs } = await operator.run(['check', '--patience', patience])
    expect([status, text]).toEqual(['unreached', expect.stringContaining(finding)])
    expect(tookMs).toBeLessThan(afterMs + 10)
  })

  it('waits for several silent seeds at once', async () => {
    await using operator = await Operator.beside()
    const { text, tookMs } = await operator.run(
      ['check'],
      [SEED, PEER, THIRD],
      ({ to }) => to !== SEED && to !== OPERATOR,
    )
    expect(text.match(/no reply within/g)).toHaveLength(2)
    expect(tookMs).toBeLessThan(7000)
  })

  it('finds the closed port of a far seed, although hosts limit their ICMP errors', async () => {
    await using operator = await Operator.beside({ state: 'crashed', roundTripsMs: { [THIRD]: 470 } })
    const { text, tookMs } = await operator.run(['check'], [THIRD])
    expect(text).toContain('nothing is listening on this port')
    expect(tookMs).toBeLessThan(1000)
  })
})

it('keys does not try plaintext because a few datagrams are lost', async () => {
  await using operator = await Operator.beside()
  const { sim } = operator
  const warnings = []
  const isLost = first(3, ({ from }) => from === OPERATOR)
  sim.on('packet', (packet) => (isLost(packet) ? 'drop' : 'pass'))
  sim.on('warning', (_, { code }) => warnings.push(code))
  const { cluster, keys } = resolveOptions({ cluster: 'shop', keys: ORDINARY_KEY })
  const options = { cluster, keys, patienceMs: 5000, surroundings: sim.surroundingsOf(OPERATOR) }
  const { members } = await sim.settle(survey([seedOf(hostOf(sim, SEED))], options))
  await sim.run(1130)
  expect([members.length, warnings]).toEqual([3, []])
})
