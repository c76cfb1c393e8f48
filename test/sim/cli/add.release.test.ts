import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { program, said } from './support.ts'

const folder = mkdtempSync(join(tmpdir(), 'rollcall-add-'))
afterAll(() => rmSync(folder, { recursive: true }))

let files = 0
function save(content: unknown) {
  const file = join(folder, `${files++}.json`)
  writeFileSync(file, typeof content === 'string' || Buffer.isBuffer(content) ? content : JSON.stringify(content))
  return file
}

async function swarm(flags: string) {
  const { code, output, errors } = await program(
    `swarm --members 3 --length 5s --kinds loss --replays 0 --workers 1 --json ${flags}`,
  )
  return { code, errors, result: JSON.parse(output) }
}

const COMMON = {
  tookMs: 100_000,
  interrupted: false,
  failures: [],
  worlds: 10,
  virtualMs: 5000,
  kinds: [{ kind: 'loss', worlds: 4, times: 9, replayed: 2, changed: 1 }],
  chance: { probes: 100, falseRemovals: 0, expected: 0 },
}
const V1 = {
  ...COMMON,
  version: '0.1.0',
  seeds: { first: 11, last: 20 },
  added: [],
  memberMs: 15_000,
  ratios: { 900: 10 },
}
const V2 = { ...COMMON, seeds: [21, 30], subject: 'protocol' }

describe('swarm --add', () => {
  it('gives the same totals as one run of all seeds, also when results are chained', async () => {
    const { result: whole } = await swarm('--seeds 1..4')
    const first = await swarm('--seeds 1..2')
    const second = await swarm(`--seeds 3 --add ${save(first.result)}`)
    const { result } = await swarm(`--seeds 4 --add ${save(second.result)}`)
    expect(result).toMatchObject({
      seeds: [4, 4],
      added: [
        { first: 3, last: 3 },
        { first: 1, last: 2 },
      ],
      worlds: 4,
    })
    for (const field of ['virtualMs', 'memberMs', 'ratios', 'kinds', 'waivers'])
      expect(result[field]).toEqual(whole[field])
    expect(result.memberMs).toBeGreaterThanOrEqual(3 * result.virtualMs)
    expect(result.chance.probes).toBe(whole.chance.probes)
    expect(result.convergence.most).toBeCloseTo(whole.convergence.most, 3)
  })

  it('reads the formats of 0.1 and 0.2, also in UTF-16, and judges all ranges together', async () => {
    const unlucky = { ...V2, chance: { probes: 100, falseRemovals: 50, expected: 0 } }
    const utf16 = Buffer.from(`\uFEFF${JSON.stringify(V1)}\r\n`, 'utf16le')
    const { code, errors, result } = await swarm(`--seeds 1 --add ${save(utf16)} --add ${save(unlucky)}`)
    expect(result).toMatchObject({
      worlds: 21,
      waivers: { worlds: 1 },
      kinds: [{ replayed: 4, changed: 2 }],
      convergence: { median: 0.9 },
    })
    expect(result.tookMs).toBeGreaterThanOrEqual(200_000)
    expect(errors).toContain('seeds 11..20 were run by rollcall 0.1.0')
    expect(code).toBe(1)
  })

  it('prints the sum of the waivers, and ignores checkers of later releases', async () => {
    const checkers = [
      { checker: 'heal', worlds: 2, times: 7 },
      { checker: 'future', worlds: 1, times: 1 },
    ]
    const added = [V1, V2].map((result) => `--add ${save({ ...result, waivers: { worlds: 10, checkers } })}`).join(' ')
    const { output } = await program(`swarm --seeds 1 --members 3 --length 5s --kinds loss --replays 0 ${added}`)
    expect(output).toMatch(/waived because of a fault, in 21 scenarios:.*heal +4 +14\n/s)
    expect(output).not.toContain('future')
  })

  it('does not claim that faults mattered when nothing was rerun', async () => {
    const file = save({ ...V2, seeds: [2, 101], worlds: 100, kinds: [{ ...COMMON.kinds[0], replayed: 0, changed: 0 }] })
    const { output } = await program(`swarm --seeds 1 --members 3 --length 5s --kinds loss --replays 0 --add ${file}`)
    expect(output).toContain('--replays 0 does not show')
  })

  it.each([
    ['1..5 overlap 1..1', [{ ...V2, seeds: [1, 5] }]],
    ['21..30 overlap 21..30', [V2, V2]],
    ['30..40 overlap 21..30', [V2, { ...V1, added: [{ first: 30, last: 40 }] }]],
    ['was interrupted', [{ ...V1, interrupted: true }]],
    ['has failures', [{ ...V2, failures: [{}] }]],
    ['was run with --service', [{ ...V2, subject: 'service' }]],
    ['must be a range of seeds', [{ ...V2, seeds: [9, 5] }]],
    ['waivers.worlds', [{ ...V2, waivers: { worlds: -1, checkers: [] } }]],
    ['must be a histogram', [{ ...V1, ratios: { 5: -1 } }]],
    ['is not the output of swarm --json', [null]],
    ['is not valid JSON', ['{"seeds":']],
  ])('refuses before running anything: %s', async (message, contents) => {
    const result = await said(`swarm --seeds 1 ${contents.map((content) => `--add ${save(content)}`).join(' ')}`, 500)
    expect(result).toMatchObject({ status: 'usage', output: '' })
    expect(result.errors.replaceAll(/\s+/g, ' ')).toContain(message)
  })
})
