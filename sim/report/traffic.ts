/** How much the members sent. */
import { TRAFFIC_BIN_MS } from './events.ts'
import type { Picture } from './picture.ts'

/** Kilobytes per second and member, in `steps` steps of the same width. A step has its highest bin, so the peak is the same at any width. */
export function ratesOf({ traffic, memberCount, scale }: Picture, steps: number): readonly number[] {
  return Array.from({ length: steps }, (_, step) => {
    const first = Math.floor(scale.ms(step / steps) / TRAFFIC_BIN_MS)
    const end = Math.max(first + 1, Math.ceil(scale.ms((step + 1) / steps) / TRAFFIC_BIN_MS))
    return traffic.slice(first, end).reduce((most, bytes) => Math.max(most, bytes), 0) / TRAFFIC_BIN_MS / memberCount
  })
}
