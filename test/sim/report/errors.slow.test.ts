/** How errors appear in a report's labels and lines: with their cause, without advice, and with a mark at each cut. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { withoutAdvice } from '../../../sim/report/advice.ts'
import { reportHtml, reportSvg } from '../../../sim/report/html.ts'
import { pictureOf } from '../../../sim/report/picture.ts'
import { timeoutError } from '../../../src/features/messaging/direct/timeout.ts'
import { answersNode } from '../node/hosts.ts'
import { temporaryProject } from '../node/projects.ts'

answersNode()
const project = temporaryProject()

const decoded = (text) => text.replaceAll(/&#(\d+);/g, (_, code) => String.fromCharCode(code))
const labelsOf = (sim) => [...reportSvg(sim.history).matchAll(/>([^<]+)<\/text>/g)].map(([, text]) => decoded(text))
const marksOf = (sim) => sim.history.application.marks.map(({ words }) => words)

describe('A failed request', () => {
  // The later the run ends, the nearer the mark is to the middle, where a label has the least room.
  it.each([137, 4013])('keeps its cause in a label, %i ms before the end', async (afterMs) => {
    await using sim = new Simulation({ seed: 1, members: 3, service: ({ cluster }) => cluster })
    await sim.run(3001)
    sim.partition(['m1'])
    const data = { type: 'post', room: 'operations', text: 'is anybody there?' }
    await expect(sim.call('m0', (cluster) => cluster.ask('m1', data))).rejects.toThrow('check its event loop')
    await sim.run(afterMs)
    const cause = expect.stringMatching(/"m1" has not replied within 1000 ms …$/)
    expect(marksOf(sim)).toEqual([cause, cause])
    expect(labelsOf(sim).filter((label) => /^(?:ask|call)\b.*…$/.test(label))).toEqual([cause, cause])
    expect(reportHtml(sim.history)).not.toContain('check its event loop')
  })
})

describe('A failed call', () => {
  async function markOf(error) {
    await using sim = new Simulation({ seed: 1, members: 1, service: () => ({}) })
    await sim.run(13)
    await expect(sim.call('m0', () => Promise.reject(error))).rejects.toBe(error)
    return marksOf(sim)[0]
  }

  it('keeps the cause of a long error, and marks the cut', async () => {
    const words = await markOf(new Error(`the order ${'x'.repeat(500)} failed`, { cause: new Error('ECONNRESET') }))
    expect(words).toMatch(/^call: fails: the order x+ … x+ failed \(ECONNRESET\)$/)
  })

  it("leaves out the advice of rollcall's error within it, but nothing of the service's own", async () => {
    const error = new Error('no stock; check the order', { cause: timeoutError('m1', 250, 'silent') })
    expect(await markOf(error)).toBe('call: fails: no stock; check the order ("m1" has not replied within 250 ms …)')
  })
})

describe('A line of the timeline', () => {
  async function linesOf(source) {
    await using sim = project.simulate(source)
    await sim.run(137)
    return { said: pictureOf(sim.history).said.map(({ words }) => words), html: reportHtml(sim.history) }
  }

  it('keeps the causes of a logged error', async () => {
    const { said } = await linesOf(`
      const cause = Object.assign(new Error('no socket', { cause: new RangeError('EMFILE') }), { code: 'X' })
      console.error(new TypeError('fetch failed', { cause }))
      console.error(new Error('other; check it'))`)
    expect(said).toEqual(['TypeError: fetch failed (Error: no socket; RangeError: EMFILE)', 'Error: other; check it'])
  })

  it("leaves out the advice of rollcall's error, which the output keeps", async () => {
    const { said, html } = await linesOf(`
      const { RollcallError } = require('node:module').createRequire(${JSON.stringify(import.meta.url)})('rollcall')
      const error = new RollcallError('ROLLCALL_LIMIT', 'too many topics; use fewer')
      console.error('chat: set up failed', error)
      console.log(JSON.stringify({ level: 50, msg: 'chat: set up failed', err: { ...error, message: error.message } }))`)
    expect(said).toEqual([
      'chat: set up failed RollcallError: too many topics …',
      'ERROR chat: set up failed: too many topics …',
    ])
    expect(html).toContain('too many topics; use fewer')
  })

  it("keeps the service's own words beside a name or a code of rollcall", async () => {
    const lines = [
      'cannot resolve ROLLCALL_SEEDS: check failed with ENOTFOUND',
      'forward failed (ROLLCALL_TIMEOUT); call to db failed too',
      'RollcallError: too many topics; use fewer -> order 17 is lost',
    ]
    expect((await linesOf(`for (const line of ${JSON.stringify(lines)}) console.error(line)`)).said).toEqual(lines)
  })

  it('leaves out only the advice of a failed request, however it is logged', async () => {
    await using sim = project.simulate(`
      const { Cluster } = require('node:module').createRequire(${JSON.stringify(import.meta.url)})('rollcall')
      const cluster = new Cluster({ name: 'm0' }).on('message', () => {})
      cluster.start().then(() => cluster.ask('m0', 1, { timeoutMs: 103, local: true })).catch((error) => {
        console.error(error + ' -> order 17 is lost')
        console.error('forward failed: ' + error.message)
        console.error(new Error('checkout failed', { cause: error }))
      })`)
    await sim.run(3137)
    const problem = '"m0" has not replied within 103 ms …'
    expect(pictureOf(sim.history).said.map(({ words }) => words)).toEqual([
      `RollcallError: ${problem} -> order 17 is lost`,
      `forward failed: ${problem}`,
      `Error: checkout failed (RollcallError: ${problem})`,
    ])
  })

  it("keeps the causes of a JSON logger's error", async () => {
    const cause = { message: 'no socket', cause: { code: 'ROLLCALL_LIMIT', message: 'too many topics; use fewer' } }
    const line = JSON.stringify({ level: 50, msg: 'up', err: { message: 'fetch failed', cause } })
    const { said } = await linesOf(`console.log(${JSON.stringify(line)})`)
    expect(said).toEqual(['ERROR up: fetch failed (no socket; too many topics …)'])
  })

  it("leaves out the advice of a member's warning", async () => {
    await using sim = new Simulation({ seed: 1, members: 2, options: (name) => ({ cluster: name }) })
    await sim.run(3170)
    const lines = pictureOf(sim.history).said.filter(({ words }) => words.startsWith('ROLLCALL_CLUSTER'))
    expect(lines[0].words).toMatch(/it belongs to another cluster …$/)
  })
})

it.each([
  ['no peer has replied for 9.0 s: check its network', 'no peer has replied for 9.0 s …'],
  ['the name is taken. If that one is about to exit, set a wait', 'the name is taken …'],
  [
    'no key decrypts it; its sender has other keys; give all the same',
    'no key decrypts it; its sender has other keys …',
  ],
  ['it cannot be read (port: set it (or not)). Correct it there', 'it cannot be read (port: set it (or not)) …'],
  ['"job: stop 7" is not listed; check its seeds', '"job: stop 7" is not listed …'],
  ['"a\\"; use b" is gone', '"a\\"; use b" is gone'],
  ['the seeds function failed: send EINVAL', 'the seeds function failed: send EINVAL'],
  ['"m9" cannot receive the request: it is not a member', '"m9" cannot receive the request: it is not a member'],
])('The advice ends %j', (message, expected) => {
  expect(withoutAdvice(message)).toBe(expected)
})

it.each(['html', 'svg'])('sim.report() creates the folders of a file.%s', async (extension) => {
  await using sim = new Simulation({ seed: 1, members: 2 })
  await sim.run(137)
  const file = join(project.folder, extension, 'reports', `run.${extension}`)
  await sim.report(file)
  expect(readFileSync(file, 'utf8')).toContain('<svg')
})
