/** How a report names hosts and durations. */
import { enumerated } from '../scenario/sentences.ts'

/** Such as `m3`, `m0 to m2 and m7`, or `m0 to m2, m7, m9 and 12 others`: at most `most` parts. */
export function hostsText(names: readonly string[], most = 3): string {
  const runs: string[][] = []
  for (const name of names) {
    const run = runs.at(-1)
    if (run !== undefined && follows(run.at(-1) ?? '', name)) run.push(name)
    else runs.push([name])
  }
  const parts = runs.flatMap((run) => (run.length > 2 ? [{ text: `${run[0]} to ${run.at(-1)}`, hosts: run.length }] : run.map((text) => ({ text, hosts: 1 }))))
  if (parts.length <= most) return enumerated(parts.map(({ text }) => text))
  const shown = parts.slice(0, most - 1)
  const rest = names.length - shown.reduce((sum, { hosts }) => sum + hosts, 0)
  return enumerated([...shown.map(({ text }) => text), `${rest} others`])
}

/** Three hosts are named, or else counted by the caller: `m1 and 2 others` is no shorter than their names. */
export function shortHostsText(names: readonly string[]): string {
  return hostsText(names, names.length === 3 ? 3 : 2)
}

/** Whether only the number at the end differs, and by one. */
function follows(one: string, other: string): boolean {
  const [, stem, number] = /^(.*?)(\d+)$/.exec(one) ?? []
  return stem !== undefined && other === `${stem}${Number(number) + 1}`
}

/** A sentence in which `m4, m5, m6 and m7` is `m4 to m7`: a cluster may have hundreds of members. After `from` or `to`, a range gets brackets. */
export function shortened(sentence: string): string {
  return sentence.replaceAll(/\b(from |to )?(m\d+(?:(?:, | and )m\d+){3,})/g, (_, preposition: string | undefined, row: string) => {
    const hosts = hostsText(row.match(/m\d+/g) ?? [], Infinity)
    return preposition === undefined ? hosts : `${preposition}(${hosts})`
  })
}

export function durationText(ms: number): string {
  return ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`
}

/** A moment, as exact as the log gives it. */
export function timeText(ms: number): string {
  return `${(ms / 1000).toFixed(3)}\u00a0s`
}

/** For the start of a line in a list. */
export function timeColumn(ms: number): string {
  return `${(ms / 1000).toFixed(3).padStart(8)} s`
}

export function isFailedRequest(words: string): boolean {
  return !/: (?:[1-3]\d\d after \d+ ms(?:, body unfinished)?|no answer yet)$/.test(words)
}
