/** At each step of a time scale, how many observers see each member in which state. */
import { FLAGS, isRemoval, KIND } from './events.ts'
import type { Picture } from './picture.ts'
import { SEEN, Views } from './views.ts'

/** By step, how the observers of a panel see a member: shares from 0 to 1, or NaN while none of them runs. */
export interface Seen {
  readonly alive: Float32Array
  readonly suspect: Float32Array
  /** These are parts of `alive`. */
  readonly busy: Float32Array
  readonly indirect: Float32Array
  readonly leaving: Float32Array
  /** The bits of {@link BRIEFLY}, for what any observer did within the step, however soon it was undone. */
  readonly briefly: Uint8Array
}

export const BRIEFLY = { suspected: 1, removed: 2, indirect: 4, leaving: 8 } as const

export interface Samples {
  /** By panel, then by member. */
  readonly seen: readonly (readonly Seen[])[]
  /** By step: the lowest share of correct views within it. */
  readonly right: Float32Array
}

/** Looks at the end of each of `count` steps of the same width. Nobody sees a member that is alone, so there its process counts. */
export function sampled(picture: Picture, panels: Picture['panels'], count: number): Samples {
  const { hosts, events, scale } = picture
  const shares = (): Float32Array => new Float32Array(count)
  const seen = panels.map(() =>
    hosts.map((): Seen => ({
      alive: shares(),
      suspect: shares(),
      busy: shares(),
      indirect: shares(),
      leaving: shares(),
      briefly: new Uint8Array(count),
    })),
  )
  const right = shares()
  const panelOf = hosts.map((_, host) => panels.findIndex((panel) => panel.includes(host)))
  const views = new Views(picture)
  views.moveTo(scale.fromMs)
  for (let step = 0; step < count; step++) {
    const [first, untilMs] = [views.next, scale.ms((step + 1) / count)]
    let lowest = views.shareRight
    while (views.nextMs <= untilMs) {
      views.moveTo(views.nextMs)
      lowest = Math.min(lowest, views.shareRight)
    }
    right[step] = lowest
    for (const { kind, observer, subject } of events.slice(first, views.next)) {
      const briefly = seen[panelOf[observer] ?? 0]?.[subject]?.briefly
      if (briefly !== undefined) briefly[step] = (briefly[step] as number) | brieflyOf(kind)
    }
    const isSame = step > 0 && views.next === first
    panels.forEach((panel, index) => {
      const observers = isSame ? [] : panel.filter((host) => views.up[host] === 1)
      seen[index]?.forEach((one, subject) => (isSame ? repeat(one, step) : look(one, step, views, observers, subject)))
    })
  }
  return { seen, right }
}

function brieflyOf(kind: number): number {
  if (kind === KIND.suspect) return BRIEFLY.suspected
  if (kind === KIND.indirect) return BRIEFLY.indirect
  if (kind === KIND.leaving) return BRIEFLY.leaving
  return isRemoval(kind) ? BRIEFLY.removed : 0
}

function repeat({ alive, suspect, busy, indirect, leaving }: Seen, step: number): void {
  for (const shares of [alive, suspect, busy, indirect, leaving]) shares[step] = shares[step - 1] as number
}

function look(seen: Seen, step: number, views: Views, observers: readonly number[], subject: number): void {
  if (views.up.length === 1) return void (seen.alive[step] = views.up[0] as number)
  let [others, alive, suspect, busy, indirect, leaving] = [0, 0, 0, 0, 0, 0]
  for (const observer of observers) {
    if (observer === subject) continue
    others++
    const state = views.stateOf(observer, subject)
    if (state === SEEN.suspect) suspect++
    if (state !== SEEN.alive) continue
    alive++
    if (views.hasFlag(observer, subject, FLAGS.busy)) busy++
    if (views.hasFlag(observer, subject, FLAGS.indirect)) indirect++
    if (views.hasFlag(observer, subject, FLAGS.leaving)) leaving++
  }
  seen.alive[step] = alive / others
  seen.suspect[step] = suspect / others
  seen.busy[step] = busy / others
  seen.indirect[step] = indirect / others
  seen.leaving[step] = leaving / others
}
