import { describe, expect, it } from 'vitest'
import { reportedIncidents, reportLines } from '../../../src/cli/why/report.ts'
import { parseSubject } from '../../../src/cli/why/subject.ts'
import { verdict } from '../../../src/cli/why/verdict.ts'

const ADDRESS = '10.0.0.3:7390'
const BACK = { afterMs: 15_000, isSameProcess: true }

function account(name, ...observations) {
  const address = `10.0.0.${name.at(-1)}:7390`
  const filled = observations.map((each) => ({ name, accusers: [], seenBy: name, ...each }))
  return { name, address, instance: `instance of ${name}`, observations: filled, remembersMs: 600_000 }
}

function removal(ageMs, more = {}) {
  const peer = { name: 'api-3', instance: 'instance of api-3', address: ADDRESS }
  return { ...peer, ageMs, cause: 'no-reply', forMs: 3100, accusers: ['api-1', 'api-2', 'api-4'], ...more }
}

const stall = (ageMs, forMs, cpuMs) => ({ cause: 'stalled', ageMs, forMs, cpuMs })
const refusal = (name, cause = 'wrong-key') => ({ name, address: name, cause, ageMs: 900, count: 4 })
const refuted = (name, accuser) => ({ name, cause: 'refuted', ageMs: 5000, accusers: [accuser] })

function why(about, accounts, more = {}) {
  const survey = { accounts, listed: accounts, failed: [], silent: [], vacant: [], ...more }
  const subject = parseSubject(about)
  const found = verdict(subject, survey)
  return { ...found, text: reportLines(subject, survey, found).join('\n'), incidents: reportedIncidents(found, 1e6) }
}

describe('A removal', () => {
  it('is explained by the member’s own stall', () => {
    const { text, cause, incidents } = why('api-3', [
      account('api-1', removal(62_000, { returned: BACK })),
      account('api-2', removal(61_900, { returned: BACK })),
      account('api-3', stall(47_100, 18_500, 18_300)),
    ])
    expect(text.split('\n')).toEqual([
      'api-3 was removed 62 s ago and returned 15 s later.',
      'Cause: it stalled for 18.5 s, and used 18.3 s of CPU meanwhile. Its own code or garbage collection blocked the event loop.',
      'Seen by peers: no reply to api-1, api-2 and api-4 for 3.1 s.',
      'Remedy: set `thread: true`, or move that work off the event loop.',
    ])
    expect(cause).toBe('stalled')
    expect(incidents.map(({ atMs, seenBy }) => [atMs, seenBy])).toEqual([
      [952_900, 'api-3'],
      [938_100, 'api-2'],
      [938_000, 'api-1'],
    ])
  })

  it('without a reply or a return may be a kill, since a firewall can drop ICMP errors', () => {
    const { fits, text } = why('api-3', [account('api-1', removal(20_000))])
    expect([fits[0], fits.at(-1)]).toEqual(['machine-lost', 'killed'])
    expect(text).toContain('killed')
  })

  it.each([
    [8900, ['busy']],
    [600, ['busy', 'frozen', 'waiting']],
    [12, ['frozen', 'waiting']],
  ])('after a stall of 9 s with %i ms of CPU fits %j', (cpuMs, fits) => {
    const accounts = [account('api-1', removal(20_000)), account('api-3', stall(15_000, 9000, cpuMs))]
    expect(why('api-3', accounts).fits).toEqual(fits)
  })

  it.each([
    ['older', stall(300_000, 18_500, 18_300)],
    ['newer', stall(2000, 900, 900)],
    ['short, and under way at the removal', stall(61_700, 900, 900)],
    ['much shorter', stall(63_000, 600, 600)],
  ])('is not explained by a stall that is %s', (_, unrelated) => {
    const accounts = [account('api-1', removal(62_000, { returned: BACK })), account('api-3', unrelated)]
    expect(why('api-3', accounts)).toMatchObject({ cause: 'no-reply', fits: ['dropped', 'rejected'] })
  })

  it.each([
    ['was there before the stall', 600, 24_500, true],
    ['began after the stall', 600, 4000, false],
    ['did not keep the stall from using a whole core', 8900, 24_500, false],
  ])('with a shortage of CPU that %s', (_, cpuMs, ageMs, isNamed) => {
    const own = account('api-3', stall(15_000, 9000, cpuMs), { cause: 'starved', ageMs, forMs: 10_000 })
    const { text, incidents } = why('api-3', [account('api-1', removal(20_000)), own])
    expect(text.includes('short of CPU')).toBe(isNamed)
    expect(incidents.map(({ cause }) => cause)).toEqual(['stalled', 'no-reply'])
  })

  it('counts for a host name only if no member has that name', () => {
    const witness = account('api-1', removal(9000, { name: 'web2-000001' }))
    expect(why('web2', [witness]).cause).toBe('no-reply')
    expect(why('web2', [witness, account('web2')])).toMatchObject({ cause: null, incidents: [] })
  })

  it('is no incident of an unrelated member that has its address now', () => {
    const found = why('db-3', [account('api-1', removal(9000)), account('db-3')])
    expect(found).toMatchObject({ cause: null, incidents: [], text: expect.stringContaining('api-3 was removed') })
  })

  it('says when several causes fit', () => {
    expect(why('api-3', [account('api-1', removal(9000))]).text).toMatch(/has not returned\.\n.*fits several causes/)
  })

  it('takes the most specific testimony', () => {
    const accounts = [account('api-1', removal(9000)), account('api-2', removal(8000, { cause: 'port-closed' }))]
    expect(why('api-3', accounts)).toMatchObject({ cause: 'port-closed', findings: [{ kind: 'removal' }] })
  })

  it.each([
    [ADDRESS, ['killed']],
    ['10.0.0.9:7390', ['killed', 'rejected']],
  ])('by a closed port, with a new instance at %s, fits %j', (address, fits) => {
    const closed = removal(9000, { cause: 'port-closed', returned: { afterMs: 4300, isSameProcess: false } })
    const successor = { ...account('api-3'), address, instance: 'next' }
    expect(why('api-3', [account('api-1', closed), successor]).fits).toEqual(fits)
  })

  it('is blamed on a witness that was cut off', () => {
    const isolation = { cause: 'cut-off', ageMs: 47_000, forMs: 20_000 }
    const accounts = [account('api-1', removal(62_000, { returned: BACK }), isolation), account('api-3')]
    const { cause, findings } = why('api-3', accounts)
    expect([cause, findings[0].fits[0]]).toEqual([null, 'witness'])
  })

  it('is blamed on a firewall first if the member removed its peers too, but recorded no isolation', () => {
    const peers = ['api-1', 'api-2'].map((name) => account(name, removal(62_000, { returned: BACK })))
    const removals = peers.map(({ name, instance, address }) =>
      removal(61_300, { name, instance, address, accusers: ['api-3'], returned: BACK }),
    )
    expect(why('api-3', [...peers, account('api-3', ...removals)]).fits).toEqual(['dropped', 'rejected', 'partition'])
  })

  it('comes before older ones, of which only a few are printed', () => {
    const flaps = Array.from({ length: 8 }, (_, index) => removal(60_000 * (8 - index), { returned: BACK }))
    const { text, findings } = why('api-3', [account('api-1', ...flaps), account('api-2', ...flaps)])
    expect(findings.map(({ ageMs }) => ageMs / 60_000)).toEqual([1, 2, 3, 4, 5, 6, 7, 8])
    expect(text).toContain('3 more incidents not shown')
  })

  it('may be due to a stall that a full history has dropped', () => {
    const stalls = Array.from({ length: 40 }, (_, index) => stall(1000 * index, 600, 600))
    const accounts = [account('api-1', removal(62_000, { returned: BACK })), account('api-3', ...stalls)]
    expect(why('api-3', accounts).fits).toContain('busy')
  })

  it('of another member at the same address is shown, but is not the verdict', () => {
    const earlier = removal(9000, { name: 'job-7', instance: 'other', cause: 'exited' })
    const { cause, text } = why('api-3', [account('api-1', earlier), account('api-3')])
    expect([cause, text]).toEqual([null, expect.stringMatching(/job-7 was removed .* api-3 is at its address now/)])
  })

  it('keeps a cause of a later release', () => {
    expect(why('api-3', [account('api-1', removal(9000, { cause: 'evicted' }))]).text).toContain('Cause: evicted.')
  })
})

describe('An address', () => {
  const accounts = [account('api-1', refusal('10.0.0.9:7001'), refusal('[fd00::9]:7390', 'wrong-cluster'))]

  it.each([
    ['10.0.0.9', 'wrong-key'],
    ['10.0.0.9:7001', 'wrong-key'],
    ['10.0.0.9:7002', null],
    ['10.0.0.90', null],
    ['FD00:0::9', 'wrong-cluster'],
    ['[fd00::9]:7390', 'wrong-cluster'],
  ])('%s has the cause %s', (address, cause) => {
    expect(why(address, accounts).cause).toBe(cause)
  })

  it('of a member is not blamed for a command that has ended, but for a joiner that still runs', () => {
    const seen = [account('api-1', refusal('10.0.0.3:51234')), account('api-3')]
    expect(why('10.0.0.3', seen, { vacant: ['10.0.0.3:51234'] }).cause).toBeNull()
    expect(why('10.0.0.3', seen).cause).toBe('wrong-key')
  })

  it('is reported if nothing has arrived from it', () => {
    expect(why('10.0.0.8', accounts).text).toContain('Nothing from 10.0.0.8 has arrived at api-1.')
    expect(why('10.0.0.9:7002', accounts).text).toContain('Other ports of that host')
  })
})

describe('The report', () => {
  it('has no cause for a healthy member', () => {
    const { cause, text } = why('api-3', [account('api-1'), account('api-3')])
    expect(cause).toBeNull()
    expect(text).toMatch(
      /^api-3 is listed. No incident of it is known to api-1 and api-3.\n\n.* remember the last 10 min/,
    )
  })

  it('suggests a name', () => {
    expect(why('apj-1', [account('api-1')]).text).toContain('Did you mean api-1?')
    expect(why('database', [account('api-1')]).text).toContain('The members are api-1.')
  })

  it('names the member that raises most false accusations, unless they all concern one peer', () => {
    const others = ['api-3', 'api-4', 'api-5'].map((name) => refuted(name, 'api-2'))
    expect(why('api-3', [account('api-1', ...others, refuted('api-4', 'api-1'))]).text).toContain('api-2 raised 3 of')
    const same = others.map(() => refuted('api-3', 'api-2'))
    expect(why('api-3', [account('api-1', ...same)]).sickAccuser).toBeUndefined()
  })

  it('claims nothing if no member has replied', () => {
    const { text } = why('10.0.0.9', [], { silent: ['api-1'] })
    expect(text).toContain('No reply to this command from api-1')
    expect(text).not.toContain('Nothing from')
  })
})
