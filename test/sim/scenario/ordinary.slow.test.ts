import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { investigated } from '../../../sim/cli/failure.ts'
import { inlineReplayer } from '../../../sim/cli/replayer.ts'
import { type Worlds } from '../../../sim/cli/worlds.ts'
import { play } from '../../../sim/index.ts'
import type { RunOptions } from '../../../sim/play/options.ts'
import type { InternalScenario } from '../../../sim/scenario/internal.ts'
import { drawMetadata } from '../../../sim/scenario/ordinary.ts'
import { parseScenario, scenarioText } from '../../../sim/scenario/parse.ts'
import { withHosts } from '../../../sim/scenario/renaming.ts'
import { hostsOf } from '../../../sim/scenario/scenario.ts'
import { encodeMetadata, type Metadata } from '../../../src/wire/metadata.ts'
import { ordinaryMetadata, podNames } from '../../ordinary.ts'
import { planOfFlags, playerOf, worldOf } from '../plans.ts'

const SEEDS = Array.from({ length: 300 }, (_, index) => index + 1)
const ORDINARY: Worlds = { ordinaryMembers: true }

function sizeOf(metadata: Metadata | undefined): number {
  const encoded = encodeMetadata(metadata)
  return encoded.ok ? encoded.bytes.length : Infinity
}

function hasMetadata({ internal }: InternalScenario): boolean {
  return internal?.metadataBytes !== undefined
}

it('gives the members of benchmarks different names and about 100 bytes of different metadata', () => {
  const metadata = podNames(2000).map(ordinaryMetadata)
  expect(new Set(metadata.map((one) => JSON.stringify(one))).size).toBe(2000)
  const sizes = new Set(metadata.map(sizeOf))
  expect(sizes.size).toBeGreaterThan(10)
  expect([...sizes].filter((size) => size < 80 || size > 120)).toEqual([])
})

it('draws metadata of every size that text can have', () => {
  expect(drawMetadata(1, 'a', { atLeast: 0, atMost: 0 })).toBeUndefined()
  for (let bytes = 1; bytes <= 512; bytes++) {
    const expected = bytes === 33 || bytes === 258 ? bytes - 1 : bytes
    expect(sizeOf(drawMetadata(bytes, 'a', { atLeast: bytes, atMost: bytes }))).toBe(expected)
  }
})

it('changes the members of most scenarios, and keeps their steps', () => {
  const changed = SEEDS.map((seed) => worldOf(ORDINARY, { seed })).filter(hasMetadata)
  expect(changed.length).toBeGreaterThan(SEEDS.length / 2)
  expect(changed.length).toBeLessThan(SEEDS.length)
  expect(new Set(changed.map(({ sealed }) => sealed))).toEqual(new Set([true, undefined]))
  for (const scenario of changed) {
    const plain = worldOf({}, { seed: scenario.seed })
    expect(hasMetadata(plain)).toBe(false)
    expect(hostsOf(scenario).filter(({ length }) => length < 20 || length > 63)).toEqual([])
    expect(scenarioText(scenario)).not.toMatch(/"m\d+["/:]/)
    expect(withHosts(scenario, hostsOf(plain)).steps).toEqual(plain.steps)
    expect(parseScenario(JSON.parse(scenarioText(scenario)))).toEqual(parseScenario(scenario))
  }
})

it.each([
  { atLeast: 0, atMost: 513 },
  { atLeast: 9, atMost: 8 },
])('refuses the sizes %j', (metadataBytes) => {
  const scenario = { seed: 1, members: 2, internal: { metadataBytes }, steps: [] }
  expect(() => parseScenario(scenario)).toThrow('internal.metadataBytes')
})

it('shrinks, saves and replays a failure that needs metadata', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'rollcall-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const worlds: Worlds = { ...ORDINARY, members: [6, 8], kinds: ['loss'], constraints: { lengthAtMostMs: 5000 } }
  const seed = SEEDS.find((one) => hasMetadata(worldOf(worlds, { seed: one }))) as number
  const options: RunOptions<unknown> = {
    onSimulation: (sim) =>
      sim.always('no metadata', () => sim.running.every((host) => !sim.cluster(host).members()[1]?.metadata)),
  }
  const examined = await playerOf(worlds, options)({ seed })
  const { file, drawn } = await investigated(examined, planOfFlags(worlds), folder, undefined, inlineReplayer(options))
  const [smallest, original] = [file, drawn].map((path) => JSON.parse(readFileSync(path as string, 'utf8')))
  expect(smallest.members).toBeLessThan(original.members)
  expect((await play(smallest, options)).outcome).toMatchObject({ ok: false, checker: 'no metadata' })
  expect((await play(original, options)).traceHash).toBe(examined.traceHash)
})
