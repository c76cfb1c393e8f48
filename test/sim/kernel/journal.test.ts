import { describe, expect, it } from 'vitest'
import { Journal } from '../../../sim/kernel/journal.ts'
import { Scheduler } from '../../../sim/kernel/scheduler.ts'

describe('The journal', () => {
  it('keeps faults, rare events and what was next to a fault through a flood, and says where it left lines out', () => {
    const scheduler = new Scheduler()
    const journal = new Journal(1, scheduler)
    for (let ms = 0; ms < 3000; ms++) {
      scheduler.advanceTo(ms)
      if (ms === 100) {
        journal.disturbed('pause m0')
        journal.note('fault', '', 'pause', 'm0')
      }
      if (ms === 200) for (const kind of ['lease', 'gap', 'stall', 'connection', 'member'] as const) journal.note(kind, 'm1', 'rare', kind)
      for (const kind of ['call', 'presence', 'log'] as const) journal.note(kind, 'm2', kind, `${ms}`)
      journal.request('m2', `GET /${ms}`)
    }
    const { message } = journal.error('SIMULATION_FINALLY', 'lost')
    const wanted = ['log 99', 'pause m0', 'call 100', 'rare lease', 'rare gap', 'rare stall', 'rare connection', 'rare member', 'call 2999', 'presence 2999', 'log 2999']
    expect(message).toMatch(new RegExp(wanted.join('.*'), 's'))
    expect(message).toContain('m1: rare lease  [298 omitted before]')
    expect(message.split('\n')).toHaveLength(40)
  })

  it('joins repeats, but not across a fault or another event about the same subject', () => {
    const scheduler = new Scheduler()
    const journal = new Journal(1, scheduler)
    for (const who of ['m0', 'm1']) journal.note('member', who, 'leave', 'm2', 'm2')
    journal.note('member', 'm0', 'join', 'm2', 'm2')
    journal.note('member', 'm0', 'leave', 'm2', 'm2')
    journal.note('fault', '', 'heal', 'everything')
    for (let count = 0; count < 5; count++) journal.note('member', 'm0', 'leave', 'm2', 'm2')
    expect(journal.error('SIMULATION_FINALLY', 'lost').message.split('\n').slice(3).map((line) => line.slice(16))).toEqual([
      'm0: leave m2 (also m1, until 0 ms)', 'm0: join m2', 'm0: leave m2', 'heal everything', 'm0: leave m2 (5 times, until 0 ms)',
    ])
  })

  it('shows the requests on both sides of the last fault, and few of those that came long after it', () => {
    const scheduler = new Scheduler()
    const journal = new Journal(1, scheduler)
    for (let index = 0; index < 100; index++) {
      scheduler.advanceTo(index)
      if (index === 20) journal.disturbed('crash m1')
      journal.request('m0', `GET /${index}`).outcome = '200'
    }
    const [, ...lines] = journal.error('SIMULATION_FINALLY', 'lost').message.split('\n').slice(1)
    expect(lines[0]).toBe('The requests around "crash m1" at 20.000 ms, and the last ones:')
    expect(lines.slice(1).map((line) => /(\/\d+|\d+ more)/.exec(line)?.[0])).toEqual([
      '/18', '/19', '/20', '/21', '74 more', '/96', '/97', '/98', '/99',
    ])
  })

  it('puts seed, virtual time and the last events into each error', () => {
    const scheduler = new Scheduler()
    const journal = new Journal(77, scheduler)
    scheduler.advanceTo(12.5)
    journal.note('fault', '', 'crash', 'm1')
    const { message } = journal.error('SIMULATION_START', 'm0 could not start')
    expect(message.split('\n')).toEqual([
      'm0 could not start',
      'Seed 77, at 12.500 ms.',
      'The last events:',
      '     12.500 ms  crash m1',
    ])
  })
})
