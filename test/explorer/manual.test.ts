/** The explorer takes its rules, excuses and settings from the manual, and from nowhere else. */
import { describe, expect, it } from 'vitest'
import { Cluster } from '../../src/index.ts'
import { read, repositoryFiles } from '../repository.ts'
import { RULES } from './oracle.ts'
import { SET_UPS } from './set-ups.ts'

describe('The oracle', () => {
  const sections = read('src/docs/guarantees.md').split(/^#+ /m)

  it.each([...new Set(Object.values(RULES).flat())])('quotes the limit $limit', ({ guarantee, limit }) => {
    const section = sections.find((text) => text.startsWith(`${guarantee}\n`))
    const [, limits] = section?.split('**Limit:**') ?? []
    expect(limits).toContain(limit)
  })

  it('imports only the public entries of the library and the simulator', () => {
    const files = repositoryFiles().filter((path) => path.startsWith('test/explorer/'))
    const imports = files.flatMap((path) => read(path).match(/(?<=from '\.\.\/\.\.\/)[^']+/g) ?? [])
    expect(new Set(imports)).toEqual(new Set(['src/index.ts', 'sim/index.ts']))
  })
})

describe('The set-ups', () => {
  it.each(['probeIntervalMs', 'requestTimeoutMs'] as const)('have the %s of tuning.md', (setting) => {
    const lines = read('src/docs/tuning.md').split('\n')
    const cells = (start: string) => lines.find((line) => line.startsWith(`| ${start} |`))!.split(' | ')
    for (const setUp of Object.values(SET_UPS)) {
      const column = cells('Setting').indexOf(`\`${setUp.profile}\``)
      expect(setUp[setting]).toBe(Number(cells(`\`${setting}\``)[column]))
    }
  })

  it('include the largest name and metadata', () => {
    const [name, metadata] = [SET_UPS.largest.nameOf(0), SET_UPS.largest.metadataOf(0, 0)]
    expect(new Cluster({ name, metadata }).self).toMatchObject({ name, metadata })
    expect(() => new Cluster({ name: `${name}x`, metadata })).toThrow(/name/)
    expect(() => new Cluster({ name, metadata: { ...metadata, padding: `${metadata.padding}x` } })).toThrow(/metadata/)
  })
})
