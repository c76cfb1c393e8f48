import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runInNewContext } from 'node:vm'
import { afterAll, describe, expect, it } from 'vitest'
import {
  DatagramCodec,
  describeScenario,
  drawScenario,
  parseScenario,
  play,
  scenarioText,
  Simulation,
} from '../../../sim/index.ts'
import { reportSvg } from '../../../sim/report/html.ts'
import { said } from '../cli/support.ts'

const MAX_BYTES = 16 * 1024 * 1024
const metadata = { url: 'http://ü/#a /* b */ ",]\\', waitMs: '1s', do: 'CRASH' }
const scenario = { seed: 1, members: 2, steps: [{ atMs: 1500, do: 'metadata', host: 'm0', metadata }] }
const text = scenarioText(scenario)

describe('A scenario file', () => {
  it.each(
    Object.entries({
      'a byte order mark': `\ufeff${text}`,
      'UTF-16LE': Buffer.from(`\ufeff${text}`, 'utf16le'),
      'UTF-16BE': Buffer.from(`\ufeff${text}`, 'utf16le').swap16(),
      comments: `# "title\n/* [\n */${text.replaceAll('\n', ' // note\r\n')}`,
      'trailing commas': text.replace('\n  ]', ', // last\n],'),
      'durations and capitals': text.replace('1500', '"1s500ms"').replace('"metadata"', '"Metadata"'),
      'objects of another realm': runInNewContext(`(${text})`),
    }),
  )('opens with %s', (_, source) => {
    expect(parseScenario(source)).toEqual(scenario)
  })

  it('is refused in UTF-16 without a byte order mark', () => {
    for (const bytes of [Buffer.from(text, 'utf16le'), Buffer.from(text, 'utf16le').swap16()])
      expect(() => parseScenario(bytes)).toThrow('UTF-16 without a byte order mark')
  })

  it('is normalised in settings, options, links and clocks', () => {
    expect(
      parseScenario({
        ...scenario,
        settings: { profile: 'WAN' },
        options: { m0: { seeds: 'm0, m1' } },
        network: { latencyMs: ['1ms', '1m30s'] },
        clocks: { m0: { aheadMs: '-2s' } },
      }),
    ).toMatchObject({
      settings: { profile: 'wan' },
      options: { m0: { seeds: ['m0', 'm1'] } },
      network: { latencyMs: [1, 90_000] },
      clocks: { m0: { aheadMs: -2000 } },
    })
  })

  it('opens up to the size limit', () => {
    expect(parseScenario(text.padEnd(MAX_BYTES - 1))).toEqual(scenario) // ü takes two bytes
    expect(() => parseScenario(text.padEnd(MAX_BYTES))).toThrow('limit of 16 MiB')
  })

  it.each([String, JSON.parse])('opens up to the nesting limit (%#)', (form) => {
    const nested = (depth) =>
      form(`{"seed":1,"members":1,"steps":[{"atMs":0,"do":"call","host":"m0","with":
      ${'['.repeat(depth - 3)}${']'.repeat(depth - 3)}}]}`)
    expect(parseScenario(nested(256)).steps).toHaveLength(1)
    expect(() => parseScenario(nested(257))).toThrow('limit of 256 levels')
  })

  it.each([
    ['more than 20 problems', { ...scenario, steps: Array.from({ length: 20_000 }, () => ({ do: 'nothing' })) }],
    ['must name a host', { ...scenario, clocks: { ['x '.repeat(20_000)]: {} } }],
    ['line 3', '/*\n*/{\n"seed": 1 "members": 2}'],
    ['never closed', '{ /* '],
    ['it is empty', '// nothing'],
  ])('is refused briefly: %s', (cause, source) => {
    expect(() => parseScenario(source)).toThrow(cause)
    expect(() => parseScenario(source)).toThrow(/^.{1,10000}$/s)
  })

  it('keeps the expert settings of 0.1, which have no effect', async () => {
    const old = { ...scenario, settings: { expert: { buddy: false, witnesses: 0 } } }
    expect(parseScenario(scenarioText(old))).toEqual(old)
    expect(describeScenario(old)).toBe(describeScenario(scenario))
    expect(await play(old)).toEqual(await play(scenario))
  })

  it('is generated from constraints in any letter case', () => {
    expect(drawScenario(1, { faults: ['Crash'] })).toEqual(drawScenario(1, { faults: ['crash'] }))
  })
})

describe('The run command', () => {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-'))
  afterAll(() => rmSync(folder, { recursive: true }))
  const played = async (words) => JSON.parse((await said(['run', '--json', ...words])).output).scenario

  it('takes a comma after a host, and a profile in capitals', async () => {
    expect(await played('--members 2 --profile LAN --crash m1,@0'.split(' '))).toMatchObject({
      settings: { profile: 'lan' },
      steps: [{ atMs: 0, do: 'crash', host: 'm1' }],
    })
  })

  it('reads UTF-16, and refuses a file past the limit', async () => {
    const file = join(folder, 'scenario.json')
    writeFileSync(file, `\ufeff${text}`, 'utf16le')
    expect(await played(['--scenario', file])).toEqual(scenario)
    truncateSync(file, 2 * MAX_BYTES)
    expect(await said(['run', '--scenario', file], 500)).toMatchObject({
      status: 'usage',
      errors: expect.stringMatching(/16\s+MiB/),
    })
  })
})

describe('A simulation', () => {
  it.each(['api ', 'eu/', 'api:', 'a,', 'a;', '', '0x', '10.9.9.', '::', 'zürich', 'API-', '#'])(
    'joins members named "%s1"',
    async (stem) => {
      const sim = new Simulation({ seed: 1, members: [`${stem}1`, `${stem}2`] })
      await sim.run(2000)
      expect(sim.cluster(`${stem}1`).size).toBe(2)
    },
  )

  it.each(['m0, m1', [' udp://m0 '], () => 'm0, m1', () => [' m0 ', '']].map((seeds) => ({ seeds })))(
    'checks members whose seeds are $seeds',
    async ({ seeds }) => {
      const { outcome } = await play(scenario, { options: () => ({ seeds, profile: 'LAN' }) })
      expect(outcome).toEqual({ ok: true })
    },
  )

  it.each(['7', 'api 1', 'a,b'])('takes the host name "%s" as a seed', async (name) => {
    const sim = new Simulation({ seed: 1, members: ['first', name], options: () => ({ seeds: [name] }) })
    await sim.run(2000)
    expect(sim.cluster('first').size).toBe(2)
  })

  it('decodes datagrams with the contents of a key file', () => {
    const key = Buffer.from(Array.from({ length: 32 }, (_, index) => index * 7))
    const sender = { name: 'x', instance: '00000000deadbeef', incarnation: 1 }
    const datagram = new DatagramCodec({ keys: [key] }).encode({ sender, message: { kind: 'gossip' } })
    expect(new DatagramCodec({ keys: [`# test\n${key.toString('hex')}\n`] }).decode(datagram).ok).toBe(true)
  })

  it('shows what a service logs and throws as text', async () => {
    const sim = new Simulation({ seed: 1, members: 1, service: (host) => host.log('\x1b[1m<b>\n⚠️') })
    sim.at(2000, () => {
      throw new Error('\x1b[2J')
    })
    const { message } = await sim.run(3000).catch((error) => error)
    const svg = reportSvg(sim.history)
    expect(message).toContain('says \\u{1b}[1m<b>\\n')
    expect(svg).toContain('\\u{1b}[1m&#60;b&#62;\n⚠️')
    expect(message + svg).not.toContain('\x1b')
  })
})
