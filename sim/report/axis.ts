/** The time axis of a drawing. */
import { momentText } from '../scenario/sentences.ts'
import { short, text, textWidth } from './svg.ts'
import type { TimeScale } from './time-scale.ts'

/** The least round length of time that is not below this. */
export function roundStep(leastMs: number): number {
  for (let unitMs = 1; ; unitMs *= 10)
    for (const times of [1, 2, 5]) if (times * unitMs >= leastMs) return times * unitMs
}

export function axis({ stretches }: TimeScale, across: (part: number) => number, width: number, y: number): string {
  const out: string[] = []
  const [widest] = stretches
    .filter(({ isCut }) => !isCut)
    .toSorted((one, other) => other.to - other.from - (one.to - one.from))
  const { fromMs: beganMs = 0, toMs: endedMs = 1, from: begin = 0, to: end = 1 } = widest ?? {}
  const step = roundStep((64 * (endedMs - beganMs)) / (across(end) - across(begin)))
  for (const { fromMs, toMs, from, to, isCut } of stretches) {
    if (isCut && across(to) - across(from) > 25)
      out.push(
        text(
          (across(from) + across(to)) / 2,
          y + 17,
          `… ${momentText(Math.round((toMs - fromMs) / 1000) * 1000)} …`,
          'soft',
          'middle',
        ),
      )
    // A time at the edge of what is cut has no room for its words.
    const [least, most] = [from === 0 ? 0 : across(from) + 15, to === 1 ? width : across(to) - 15]
    for (let ms = step * Math.ceil(fromMs / step); !isCut && ms <= toMs; ms += step) {
      const words = momentText(ms)
      const at = across(from + ((ms - fromMs) / (toMs - fromMs)) * (to - from))
      const fits = at >= least && at + textWidth(words) / 2 < most
      out.push(
        `<path class="under" d="M${short(at)} ${y}v5"/>`,
        fits ? text(at, y + 17, words, 'soft', ms === 0 ? undefined : 'middle') : '',
      )
    }
  }
  return out.join('')
}
