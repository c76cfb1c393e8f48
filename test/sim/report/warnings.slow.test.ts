/** Members' warnings, in the report and as an event of the simulation. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { reportHtml, reportSvg } from '../../../sim/report/html.ts'
import { escapedContent } from '../../../sim/report/svg.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'

const members = podNames(3)
const strict = members[2]

/** The last member refuses the metadata of its peers. */
function refusing(reason, more = {}) {
  const readMetadata = (raw) => {
    if (raw.port === undefined) throw new TypeError(reason)
    return raw
  }
  const options = (name) => {
    const { keys, metadata } = ordinaryOptions(name)
    return name === strict ? { keys, metadata: { ...metadata, port: 80 }, readMetadata } : { keys, metadata }
  }
  return new Simulation({ seed: 1, members, options, ...more })
}

describe('The report', () => {
  it('lists warnings among the log lines, by host and time', async () => {
    const service = ({ log }) => (log('starting'), { log })
    await using sim = refusing('port is required', { service })
    const warnings: { atMs: number; code: string; message: string }[] = []
    sim.on('warning', (_, { code, message }) => warnings.push({ atMs: sim.now, code, message }))
    await sim.run(3170)
    await sim.call(strict, ({ log }) => log('lists nobody'))
    const rows = reportHtml(sim.history).match(/<p[^>]* data-host="2">.*/g)
    expect(warnings[0].message).toContain('port is required')
    expect(rows).toEqual([
      expect.stringContaining('starting'),
      ...warnings.map(
        ({ atMs, code, message }) =>
          `<p data-ms="${atMs}" class="warning" data-host="2">${(atMs / 1000).toFixed(3).padStart(8)} s  ${strict}: <b>${code}</b> ${escapedContent(message)}</p>`,
      ),
      expect.stringContaining('lists nobody'),
    ])
    // The command line shows these as the output of programs.
    expect(new Set(sim.history.words.map(({ words }) => words))).toEqual(new Set(['starting', 'lists nobody']))
  })

  it('keeps HTML in a warning as text', async () => {
    await using sim = refusing('</p></script><img src=x onerror=alert(1)>')
    await sim.run(3170)
    const html = reportHtml(sim.history)
    expect(html).toMatch(/class="warning" data-host="2">.*img src=x onerror=alert\(1\)/)
    expect(html.match(/<\/script>/g)).toHaveLength(1)
    for (const text of [html, reportSvg(sim.history)]) expect(text).not.toContain('<img')
  })
})

describe("on('warning')", () => {
  it('passes the host and the warning, also after a restart, and does not change the run', async () => {
    const heard = []
    const hashes = []
    for (const listens of [true, false]) {
      await using sim = refusing('port is required')
      if (listens) sim.on('warning', (host, { message }) => heard.push({ host, message, isLate: sim.now >= 3170 }))
      await sim.run(3170)
      sim.restart(strict)
      await sim.run(3170)
      hashes.push(sim.traceHash)
    }
    for (const isLate of [false, true])
      expect(heard).toContainEqual({ host: strict, message: expect.stringContaining('port is required'), isLate })
    expect(hashes[0]).toBe(hashes[1])
  })

  it('fails the run if its handler throws', async () => {
    await using sim = refusing('port is required')
    sim.on('warning', (_, warning) => {
      throw warning
    })
    await expect(sim.run(3170)).rejects.toMatchObject({
      code: 'SIMULATION_UNCAUGHT',
      message: expect.stringContaining('port is required'),
    })
  })
})
