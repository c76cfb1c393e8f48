/** The measurements as text. */
import { bounds } from '../../../src/index.ts'
import { type AgreementRow, CHANGES } from './agreement.ts'
import type { DatagramRow } from './datagrams.ts'
import type { DeathsRow } from './deaths.ts'
import type { BroadcastsRow } from './messages.ts'
import { PHASES, type PhasesRow, type Progress } from './phases.ts'
import type { SocketsRow } from './sockets.ts'

/** Seconds of CPU time. */
export const PHASES_HEAD = '| members | start | the minute after | a minute in halves | healed | bytes a pair |\n| ---: | ---: | ---: | ---: | ---: | ---: |'

export function phasesLine({ members, cpuSeconds, bytesPerPair }: PhasesRow): string {
  return `| ${grouped(members)} | ${PHASES.map((phase) => short(cpuSeconds[phase])).join(' | ')} | ${grouped(bytesPerPair)} |`
}

export const AGREEMENT_HEAD = '| loss | start | one update | one vanishes | halves | healed | false positives |\n| ---: | ---: | ---: | ---: | ---: | ---: | ---: |'

export function agreementLine({ loss, medianMs, removedAlive }: AgreementRow): string {
  return `| ${100 * loss} % | ${CHANGES.map((change) => grouped(medianMs[change])).join(' | ')} | ${removedAlive} |`
}

export const SOCKETS_HEAD = '| members | start, CPU s | a second of one, CPU µs | of a bare socket |\n| ---: | ---: | ---: | ---: |'

export function socketsLine({ members, startSeconds, memberMicros, bareMicros }: SocketsRow): string {
  return `| ${grouped(members)} | ${short(startSeconds)} | ${grouped(memberMicros)} | ${grouped(bareMicros)} |`
}

export function datagramTable(rows: readonly DatagramRow[]): string {
  const width = Math.max(...rows.map(({ what }) => what.length))
  const lines = rows.map(({ what, medianMicros, mostMicros }) => `${what.padEnd(width)}  ${grouped(medianMicros).padStart(6)}  ${grouped(mostMicros).padStart(6)}`)
  return [`${'microseconds'.padEnd(width)}  median    95 %`, ...lines].join('\n')
}

export const DEATHS_HEAD = '| members | death | median, ms | 99 % | longest | tolerated stall | false positives |\n| ---: | --- | ---: | ---: | ---: | ---: | ---: |'

export function deathsLine({ members, death, profile, loss, talking, medianMs, mostMs, worstMs, removedAlive }: DeathsRow): string {
  const setting = `${profile === undefined ? '' : `, \`${profile}\``}${loss === undefined ? '' : `, ${100 * loss} % loss`}`
  return `| ${members} | ${death}${setting}${talking ? ', while services talk' : ''} | ${[medianMs, mostMs, worstMs, bounds({ members, profile }).toleratedStallMs ?? 0, removedAlive].map(grouped).join(' | ')} |`
}

export const BROADCASTS_HEAD = '| members | loss | missed | twice | median, ms | 99 % | longest | packets a member |\n| ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |'

export function broadcastsLine({ members, loss, missed, repeated, medianMs, mostMs, worstMs, packets }: BroadcastsRow): string {
  return `| ${members} | ${100 * loss} % | ${missed} | ${repeated} | ${[medianMs, mostMs, worstMs].map(short).join(' | ')} | ${packets.toFixed(1)} |`
}

export function progressLine({ phase, virtualMs, cpuSeconds, wallSeconds, residentBytes }: Progress): string {
  const memory = (residentBytes / 2 ** 30).toFixed(1)
  return `${phase} at ${(virtualMs / 1000).toFixed(1)} virtual s: ${grouped(cpuSeconds)} s of CPU time, ${grouped(wallSeconds)} s, at most ${memory} GiB`
}

/** With a decimal where it matters. */
function short(value: number): string {
  return value < 10 ? value.toFixed(1) : grouped(value)
}

function grouped(value: number): string {
  return Math.round(value).toLocaleString('en-US')
}
