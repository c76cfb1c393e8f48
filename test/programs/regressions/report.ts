/** The text that the comparison prints. */
import { numberText } from '../bench/topics/table.ts'
import { type Condition, CONDITIONS } from './conditions.ts'
import { isTime, type Measures } from './observations.ts'
import type { Pair } from './pairs.ts'
import { unusual } from './shrink.ts'
import { lossOf, meanOf } from './thresholds.ts'
import type { Finding } from './verdict.ts'

export function findingsText(findings: readonly Finding[]): string {
  const measures = [...new Set(findings.map(({ measure }) => measure))].toSorted()
  return measures
    .flatMap((name) => ['', name, ...findings.filter(({ measure }) => measure === name).map(findingText)])
    .join('\n')
}

function findingText({ measure, traits, changes, worst }: Finding): string {
  const count = (sign: number): number => changes.filter(({ loss }) => Math.sign(loss) === sign).length
  const seeds = worst.map(
    ({ pair }) => `seed ${pair.seed}: ${cell(measure, pair.base)} -> ${cell(measure, pair.build)}`,
  )
  if (traits === undefined) return `  ${seeds[0]}`
  const shared = traits.map(({ text }) => text).join(' ') || 'any conditions'
  return `  ${shared}: ${count(1)} worse, ${count(-1)} better of ${changes.length}\n    ${seeds.join('; ')}`
}

/** The mean of each measure in both versions, and in how many scenarios it changed by more than its threshold. */
export function meansText(pairs: readonly Pair[]): string {
  const measures = new Set(pairs.flatMap(({ base, build }) => Object.keys({ ...base, ...build })))
  const rows = [...measures].toSorted().flatMap((name) => {
    const losses = pairs.flatMap((pair) => lossOf(name, pair) ?? [])
    const means = (['base', 'build'] as const).map((side) => meanOf(name, pairs, (pair) => pair[side][name] ?? 0))
    if (!means.some((mean) => mean > 0)) return []
    const counts = [1, -1].map((sign) => `${losses.filter((loss) => Math.sign(loss) === sign).length || '-'}`)
    return row(name, ...means.map((mean) => numberText(mean) + (isTime(name) ? ' ms' : '')), ...counts)
  })
  return [row('Mean per scenario', 'base', 'build', 'worse in', 'better in'), ...rows].join('\n')
}

export function pairText(pair: Pair): string {
  const { conditions, base, build } = pair
  const list = (names: readonly Condition[]): string => names.map((name) => `${name}=${conditions[name]}`).join(' ')
  const special = unusual(conditions)
  const mild = CONDITIONS.filter((name) => !special.includes(name))
  const rows = Object.keys({ ...base, ...build }).map((name) => {
    const mark = (lossOf(name, pair) ?? 0) > 0 ? '  worse' : ''
    return row(name, cell(name, base), cell(name, build)) + mark
  })
  return [
    `Conditions: ${list(special)}`,
    `At their mildest: ${list(mild)}`,
    '',
    row('', 'base', 'build'),
    ...rows.toSorted(),
  ].join('\n')
}

function row(name: string, ...cells: string[]): string {
  return name.padEnd(40) + cells.map((text) => text.padStart(12)).join('')
}

function cell(name: string, measures: Measures): string {
  if (!isTime(name)) return `${Math.round(measures[name] ?? 0)}`
  return name in measures ? `${Math.round(measures[name])} ms` : 'none'
}
