import { expect, it } from 'vitest'
import { Journal } from '../../../sim/kernel/journal.ts'
import { Scheduler } from '../../../sim/kernel/scheduler.ts'

function setUp() {
  const journal = new Journal(1, new Scheduler())
  return {
    journal,
    query: (client: string, text: string, times = 1) => {
      for (let time = 0; time < times; time++) journal.queries.add(client, 'db', text)('OK')
    },
    message: (headline = 'lost') => journal.error('SIMULATION_FINALLY', headline).message,
  }
}

it('shows what the host of a fault sent before it and again after it, through floods', () => {
  const { journal, query, message } = setUp()
  query('m0', 'INCR sold')
  query('m1', 'GET poll', 500)
  journal.disturbed('reset m0')
  query('m1', 'GET poll', 500)
  query('m0', 'INFO', 5)
  query('m0', 'INCR sold')
  query('m0', 'GET poll', 500)
  expect(message()).toMatch(/m0 to db: INCR sold -> OK\n.*-- reset m0\n[^]*INCR sold -> OK {2}\[2 omitted before\]/)
})

it('shows that each command resumes after a fault', () => {
  const { journal, query, message } = setUp()
  query('m0', 'ZRANGE changes 57')
  journal.disturbed('fail over db')
  query('m0', 'SET flag on', 7)
  query('m0', 'SUBSCRIBE events')
  query('m0', 'ZRANGE changes 60', 3)
  query('m0', 'GET flag', 500)
  expect(message()).toMatch(/SUBSCRIBE events.*\n.*ZRANGE changes 60.*\n.*GET flag/)
})

it.each([0, 1, 2, 3, 4])('cuts no number of a long query in two, with %i more characters', (count) => {
  const { query, message } = setUp()
  query('m0', `${'x'.repeat(count)}(${'12.4,'.repeat(99)})${'x'.repeat(count)}`)
  expect(
    new Set(
      message()
        .split('to db:')[1]
        .match(/[\d.]+/g),
    ),
  ).toEqual(new Set(['12.4']))
})

it('shows the queries with an ID that the failure names', () => {
  const { query, message } = setUp()
  for (const id of ['o46', 'o467']) query('m0', `SET order:${id} sold`)
  query('m0', 'GET poll', 50)
  expect(message('order o46 was sold twice').match(/order:\w+/g)).toEqual(['order:o46'])
})

it('is bounded, and displaces no event', () => {
  const [quiet, busy] = [0, 100].map((queries) => {
    const { journal, query, message } = setUp()
    for (let round = 0; round < 50; round++) {
      journal.disturbed('pause db')
      journal.note('log', 'm0', 'prints', `line ${round}`)
      query('m0', `SELECT\n  \u001b${'x'.repeat(500)}`, queries)
    }
    expect(journal.queries.kept.length).toBeLessThanOrEqual(540)
    return message().split('The last events:')
  })
  expect(busy[1]).toBe(quiet[1])
  expect(busy[0].split('\n').length).toBeLessThan(30)
  expect(busy[0]).not.toMatch(/.{340}/)
  expect(busy[0]).not.toContain('\u001b')
})

it('says once that a backend deviated, also if the failure quotes another', () => {
  const { journal, message } = setUp()
  journal.deviated('db', 'rolled back a transaction of m1')
  const note = /^lost\nAt 0.000 ms, the backend db rolled back a transaction of m1\. A real server .*\nSeed/
  expect(message()).toMatch(note)
  expect(message(message())).toMatch(note)
})
