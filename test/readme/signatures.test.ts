import { describe, expect, it } from 'vitest'
import { read } from '../repository.ts'
import { signatureProblems } from './signatures.ts'

const page = read('src/docs/api.md')

describe('The API page', () => {
  it('has every export and member, with its declared signature', () => {
    expect(signatureProblems(page)).toEqual([])
  })

  it('may show any overload of a function', () => {
    const other = page.replace(
      'checkProperty(options?: PropertyOptions)',
      'checkProperty(module: string | URL, options?: PropertyModuleOptions)',
    )
    expect(other).not.toBe(page)
    expect(signatureProblems(other)).toEqual([])
  })

  it.each([
    ['a wrong parameter', 'probe(name: string)', 'probe(name: number)', 'Cluster declares probe(name: string)'],
    ['a wrong optionality', 'find(prefix?:', 'find(prefix:', 'ClusterPresence declares find(prefix?: string)'],
    ['a wrong result', 'release(): Promise<void>', 'release(): void', 'Lease declares release(): Promise<void>'],
    ['a wrong event', ', accuser: string', '', 'ClusterEvents declares suspect: (member: Member, accuser: string)'],
    ['a wrong shared signature', '`use`, `remove`', '`use`, `remove`, `sealing`', 'Keys declares sealing: Sealing'],
    ['a missing field', 'Answer { from: Member; ', 'Answer { ', 'the type is Answer { from: Member; data: D }'],
    ['a missing value', " | 'ask'`", '`', "the type is MessageHow = 'send' | 'broadcast' | 'ask'"],
    ['an unknown member', '- `peers()', '- `others()', 'Cluster has no others'],
    ['a missing member', /^- `size.*/m, '', 'Cluster needs size: number'],
    ['a missing inherited member', /^- `delete.*/m, '', 'ClusterPresence needs delete(key: string): boolean'],
    ['a missing list', '<!-- signatures: Topic -->', '#', 'Topic needs publish(data: T): Promise<void>'],
    ['a missing function', /^- `bounds.*/m, '', 'rollcall needs bounds(options: BoundsOptions): Bounds'],
    ['a missing class', /^- `new Simulation.*/m, '', 'rollcall/sim needs new Simulation('],
    ['a missing export', '`Stranger`', '', 'the export Stranger is not named'],
  ])('fails its check with %s', (_, right, wrong, problem) => {
    expect(signatureProblems(page.replace(right, wrong))).toContainEqual(expect.stringContaining(problem))
  })
})
