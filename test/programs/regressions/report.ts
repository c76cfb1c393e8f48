/** The text that the comparison prints. */
import { type Condition, CONDITIONS } from './conditions.ts'
import { isTime, type Measures } from './observations.ts'
import type { Pair } from './pairs.ts'
import { unusual } from './shrink.ts'
import { lossOf } from './thresholds.ts'
import type { Trade } from './trades.ts'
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

export function tradesText(trades: readonly Trade[], applies: readonly boolean[]): string {
  const lines = trades.map(({ measure, when, reason, mostFactor, mostMsPerMember }, index) => {
    const factor = mostFactor === undefined ? '' : ` up to ${mostFactor} times`
    const extra = mostMsPerMember === undefined ? '' : ` plus ${mostMsPerMember} ms per member`
    const title = `${measure}${factor}${extra}, with ${when.join(' ') || 'any conditions'}`
    if (applies[index]) return `Accepted: ${title}. ${reason}`
    return `No longer applies: ${title}. Its witness is not worse, so remove the trade.`
  })
  return ['', ...lines].join('\n')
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
