/** How a report hands the run to the script of its page. */
import type { Event } from './events.ts'
import type { Opening } from './opening.ts'
import type { Picture } from './picture.ts'
import { microseconds, pageTime, type Stretch, TimeScale } from './time-scale.ts'

export interface PageData {
  readonly picture: Picture
  readonly opening: Opening
}

interface Encoded {
  readonly picture: Omit<Picture, 'events' | 'scale'>
  readonly opening: Opening
  readonly stretches: readonly Stretch[]
  /** One list for each part of an event, which compresses well. Times are differences in whole microseconds, so their sums are exact. */
  readonly columns: Readonly<Record<keyof Event, readonly number[]>>
}

export function encodePageData({ picture: { events, scale, ...picture }, opening }: PageData): string {
  const columns = {
    atMs: events.map(({ atMs }, index) => microseconds(atMs) - microseconds(events[index - 1]?.atMs ?? 0)),
    kind: events.map(({ kind }) => kind),
    observer: events.map(({ observer }) => observer),
    subject: events.map(({ subject }) => subject),
    by: events.map(({ by }) => by),
    sinceMs: events.map(({ atMs, sinceMs }) => microseconds(atMs) - microseconds(sinceMs)),
  }
  const encoded: Encoded = { picture, opening, stretches: scale.stretches, columns }
  return JSON.stringify(encoded, (key, value: unknown) =>
    typeof value === 'number' && key.endsWith('Ms') ? pageTime(value) : value,
  )
}

export function decodePageData(json: string): PageData {
  const { picture, opening, stretches, columns } = JSON.parse(json) as Encoded
  let now = 0
  const events = columns.atMs.map((sinceLast, index): Event => {
    const part = (name: keyof Event): number => columns[name][index] as number
    now += sinceLast
    return {
      atMs: now / 1000,
      kind: part('kind'),
      observer: part('observer'),
      subject: part('subject'),
      by: part('by'),
      sinceMs: (now - part('sinceMs')) / 1000,
    }
  })
  return { picture: { ...picture, events, scale: new TimeScale(stretches) }, opening }
}
