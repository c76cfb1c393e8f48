/**
 * What the page of a report does: it moves through the time of the run, shows who sees whom then, and says why something happened. The
 * page gets this function as source text, so it refers to nothing outside itself but types and what it is given.
 */
import type { Mark, Term } from './application.ts'
import type { FlagPeriod } from './flag-periods.ts'
import type { Event, RecordedHost, Said } from './history.ts'
import type { Band } from './picture.ts'
import type { Drawing } from './drawing.ts'
import type { Fact, Stretch, TimeScale, Views } from './views.ts'

/** Everything that the page knows of the run. */
export interface PageData {
  readonly hosts: readonly RecordedHost[]
  /** The hosts that never had a member, such as backends. */
  readonly memberless: readonly number[]
  readonly memberCount: number
  readonly endMs: number
  /** The moment that is shown first. */
  readonly shownMs: number
  readonly facts: readonly Fact[]
  readonly bands: readonly Band[]
  readonly busy: readonly FlagPeriod[]
  readonly indirect: readonly FlagPeriod[]
  /** What services said and what their disks lost, in the order of the times. */
  readonly said: readonly Said[]
  readonly requests: readonly Said[]
  /** By host: its name as the margin of the matrix has room for. */
  readonly labels: readonly string[]
  readonly terms: readonly Term[]
  readonly marks: readonly Mark[]
  readonly hasFailed: boolean
  readonly stretches: readonly Stretch[]
  readonly panels: readonly (readonly number[])[]
  /** Key: class of the plot. */
  readonly drawings: Readonly<Record<string, Omit<Drawing, 'svg'>>>
  /** One list for each part of an event, as that compresses well. Times are the difference to the event before. */
  readonly events: Readonly<Record<keyof Event, readonly number[]>>
}

/** What the page uses of the browser. */
interface Canvas {
  fillStyle: string
  font: string
  textBaseline: string
  textAlign: string
  scale(x: number, y: number): void
  rotate(radians: number): void
  fillRect(x: number, y: number, width: number, height: number): void
  fillText(text: string, x: number, y: number): void
  measureText(text: string): { readonly width: number }
}
interface Box {
  readonly left: number
  readonly top: number
  readonly width: number
  readonly height: number
}
interface Pointed {
  readonly clientX: number
  readonly clientY: number
  readonly key: string
  readonly altKey: boolean
  readonly ctrlKey: boolean
  readonly metaKey: boolean
  readonly target: Part
  preventDefault(): void
}
interface Part {
  textContent: string
  hidden: boolean
  width: number
  height: number
  readonly clientWidth: number
  readonly offsetWidth: number
  readonly style: Record<string, string>
  readonly classList: { toggle(name: string, on: boolean): void }
  onclick: (() => void) | null
  readonly dataset: { readonly ms?: string }
  focus(): void
  closest(selector: string): Part | null
  querySelector(selector: string): Part
  getBoundingClientRect(): Box
  getContext(kind: '2d'): Canvas
  setAttribute(name: string, value: string): void
  addEventListener(name: string, then: (event: Pointed) => void): void
  append(...parts: readonly (Part | string)[]): void
  replaceChildren(...parts: readonly Part[]): void
}
interface Browser {
  readonly document: { readonly documentElement: Part; querySelector(selector: string): Part; createElement(name: string): Part }
  readonly devicePixelRatio: number
  readonly innerHeight: number
  getComputedStyle(part: Part): { getPropertyValue(name: string): string }
  scrollBy(x: number, y: number): void
  matchMedia(query: string): Part
  addEventListener(name: string, then: (event: Pointed) => void): void
}

export function page(browser: Browser, data: PageData, View: typeof Views, Scale: typeof TimeScale): void {
  const { hosts, endMs, facts, bands, panels } = data
  const { document } = browser
  const size = hosts.length
  const scale = new Scale(data.stretches)
  const [JOIN, SUSPECT, RECOVER, LEFT, FAILED, REPLACED, START, MEMBERLESS] = [0, 1, 2, 3, 4, 5, 6, 8]
  const VERBS = ['listed', 'suspected', 'marked alive', 'marked as left', 'declared failed', 'marked as replaced']
  const find = (selector: string): Part => document.querySelector(selector)
  const nameOf = (host: number): string => hosts[host]?.name ?? '?'
  const seconds = (ms: number, digits = 1): string => `${(ms / 1000).toFixed(digits)}\u00a0s`

  let lastMs = 0
  const events: Event[] = data.events.atMs.map((sinceLast, index) => {
    const at = (part: keyof Event): number => data.events[part][index] as number
    lastMs += sinceLast
    return { atMs: Math.min(lastMs, endMs), kind: at('kind'), observer: at('observer'), subject: at('subject'), by: at('by'), sinceMs: lastMs - at('sinceMs') }
  })

  /** Such as `m0–m2, m7 and 12 others`. */
  const listed = (members: readonly number[]): string => {
    const runs: number[][] = []
    for (const host of [...new Set(members)].sort((one, other) => one - other)) {
      if (runs.at(-1)?.at(-1) === host - 1) runs.at(-1)?.push(host)
      else runs.push([host])
    }
    const parts = runs.map((run) => (run.length > 2 ? `${nameOf(run[0] as number)}–${nameOf(run.at(-1) as number)}` : run.map(nameOf).join(', ')))
    if (parts.length <= 4) return parts.join(', ')
    return `${parts.slice(0, 3).join(', ')} and ${runs.slice(3).flat().length} others`
  }

  // Why something happened: who heard it from whom, back to the one that found out by itself.

  const why = (index: number): { readonly lines: readonly string[]; readonly beganMs: number } => {
    const lines: string[] = []
    const seen = new Set<number>()
    for (let at = index; !seen.has(at) && lines.length < 12;) {
      seen.add(at)
      const event = events[at]
      if (event === undefined) break
      const { atMs, kind, observer, subject, by, sinceMs } = event
      const [who, whom] = [nameOf(observer), nameOf(subject)]
      /** The latest event before that says the same of the member. */
      const earlier = (host: number, untilMs: number, kinds: readonly number[]): number =>
        events.findLastIndex((one, place) => place < at && one.observer === host && one.subject === subject && one.atMs <= untilMs && kinds.includes(one.kind))
      const time = seconds(atMs, 3)
      if (by >= 0 && by !== subject) {
        const told = `${time}: ${who} learned it from ${nameOf(by)}, in a packet sent ${Math.max(0, atMs - sinceMs).toFixed(1)} ms before.`
        lines.push(told)
        const next = earlier(by, sinceMs, kind === JOIN || kind === RECOVER ? [JOIN, RECOVER] : kind === SUSPECT ? [SUSPECT] : [kind, LEFT, FAILED, REPLACED])
        if (next !== -1) at = next
      } else if (by >= 0) lines.push(`${time}: ${who} learned it from ${whom} itself, in a packet sent ${Math.max(0, atMs - sinceMs).toFixed(1)} ms before.`)
      else if (kind === FAILED && by === -1) {
        const began = earlier(observer, atMs, [SUSPECT])
        lines.push(`${time}: ${who} had suspected ${whom} for ${seconds(atMs - (events[began]?.atMs ?? atMs), 2)}, and nobody refuted it. The suspicion timed out.`)
        if (began !== -1) at = began
      } else if (by === -1 && kind === SUSPECT) lines.push(`${time}: ${who} had probed ${whom} itself and got no answer in time.`)
      else if (by === -2) lines.push(`${time}: ${who} sent to ${whom}, whose machine replied with ICMP port unreachable.`)
      else lines.push(`${time}: ${who} did so ${by === -1 ? 'by a timer' : 'at a command, or as it started'}.`)
    }
    return { lines, beganMs: events[Math.min(...seen)]?.atMs ?? 0 }
  }

  /** What somebody who knows all would say of the subject of a change, whose first cause was at `beganMs`. */
  const truth = ({ observer, subject, kind, atMs: ms }: Event, beganMs: number): string => {
    const name = nameOf(subject)
    const own = bands.find((band) => (band.kind === 'down' || band.kind === 'still') && band.hosts.includes(subject) && band.fromMs <= ms && ms <= band.toMs)
    const fact = facts.findLast(({ fromMs }) => fromMs <= ms)
    if (own?.kind === 'down') return `In fact, ${name} had ${own.what} at ${seconds(own.fromMs)}.`
    if (own !== undefined) return `In fact, ${name} ran, but was ${own.what} since ${seconds(own.fromMs)}.`
    const state = events.findLast((one) => one.observer === subject && one.kind >= START && one.atMs <= ms)
    if (state?.kind === MEMBERLESS) return `In fact, the program of ${name} ran without a member.`
    const listedMs = events.findLast((one) => one.kind === JOIN && one.observer === observer && one.subject === subject && one.atMs < ms)?.atMs ?? ms
    if (kind !== JOIN && state?.kind === START && state.atMs > listedMs) return `In fact, ${name} had restarted at ${seconds(state.atMs)}.`
    if (kind === LEFT) return `In fact, ${name} had announced its leave.`
    if (fact !== undefined && fact.sides[observer] !== fact.sides[subject]) return `In fact, ${name} ran, but the network was split between the two.`
    // The record has no packets, so it cannot say that a member was reachable.
    const faults = bands.filter((band) => ['split', 'link', 'still'].includes(band.kind) && band.fromMs <= ms && band.toMs >= beganMs).map(({ label }) => label)
    const more = faults.length > 3 ? ` and ${faults.length - 3} more` : ''
    return `The process of ${name} was running.${faults.length === 0 ? '' : ` Faults meanwhile: ${faults.slice(0, 3).join('; ')}${more}.`}`
  }

  // The moment.

  let view = new View(events, hosts)
  let nowMs = data.shownMs
  let pinned = false
  let chosen: number | undefined
  /** Where in the window it was clicked. */
  let chosenY = 0
  let logLine: Part | undefined

  const colour = (name: string): string => browser.getComputedStyle(document.documentElement).getPropertyValue(`--${name}`)

  const current = (periods: readonly FlagPeriod[]): readonly FlagPeriod[] => periods.filter(({ fromMs, toMs }) => fromMs <= nowMs && nowMs < toMs)

  const drawMatrix = (): void => {
    const matrix = find('#matrix')
    const count = data.memberCount
    matrix.hidden = count <= 1
    if (count <= 1) return
    const side = matrix.clientWidth
    const [ink, soft, paper] = [colour('ink'), colour('soft'), colour('paper')]
    const fills = [colour('gone'), colour('alive'), colour('suspect')]
    /** Key: index in `view.seen`. */
    const flagFills = new Map<number, string>()
    for (const flag of ['busy', 'indirect'] as const) {
      const fill = colour(flag)
      for (const { observer, subject } of current(data[flag])) flagFills.set(observer * size + subject, fill)
    }
    const isNamed = count <= 16
    const canvas = matrix.getContext('2d')
    const font = `${isNamed ? 10 : 11}px system-ui, sans-serif`
    canvas.font = font
    const labelWidth = Math.max(...data.labels.map((label, host) => (data.memberless.includes(host) ? 0 : canvas.measureText(label).width)))
    const margin = isNamed ? Math.max(36, Math.ceil(labelWidth) + 6) : 18
    const cell = Math.min(30, (side - margin - 3 * (panels.length - 1)) / count)
    const high = margin + count * cell + 3 * (panels.length - 1)
    const ratio = browser.devicePixelRatio
    matrix.width = Math.round(side * ratio)
    matrix.height = Math.round(high * ratio)
    matrix.style['height'] = `${high}px`
    canvas.scale(ratio, ratio)
    const places = panels.flatMap((panel, index) => panel.map((host) => ({ host, gap: 3 * index })))
      .filter(({ host }) => !data.memberless.includes(host)).map(({ host, gap }, index) => ({ host, at: margin + gap + index * cell }))
    // Resizing has reset it.
    canvas.font = font
    canvas.fillStyle = soft
    canvas.textBaseline = 'middle'
    if (!isNamed) canvas.fillText('rows: who sees; columns: whom', margin, 8)
    if (isNamed) for (const { host, at } of places) {
      const [label = '', middle] = [data.labels[host], at + cell / 2]
      canvas.textAlign = 'left'
      canvas.fillText(label, 0, middle)
      if (labelWidth + 2 <= cell) {
        canvas.textAlign = 'center'
        canvas.fillText(label, middle, margin - 9)
      } else {
        canvas.rotate(-Math.PI / 2)
        canvas.fillText(label, 4 - margin, middle)
        canvas.rotate(Math.PI / 2)
      }
    }
    const gap = cell > 5 ? 1 : 0
    const fact = facts.findLast(({ fromMs }) => fromMs <= nowMs)
    for (const row of places) {
      if (view.up[row.host] === 0) continue
      for (const column of places) {
        const seen = view.seen[row.host * size + column.host] as number
        const [left, top] = [Math.round(column.at), Math.round(row.at)]
        const [wide, tall] = [Math.max(1, Math.round(column.at + cell) - left - gap), Math.max(1, Math.round(row.at + cell) - top - gap)]
        canvas.fillStyle = row.host === column.host ? ink : (flagFills.get(row.host * size + column.host) ?? (fills[seen] as string))
        canvas.fillRect(left, top, wide, tall)
        if (cell < 9 || fact === undefined || view.isRight(row.host, column.host, fact) !== false) continue
        canvas.fillStyle = seen === 0 ? ink : paper
        canvas.fillRect(left + wide / 2 - 1.5, top + tall / 2 - 1.5, 3, 3)
      }
    }
  }

  const drawWhy = (): void => {
    const event = chosen === undefined ? undefined : events[chosen]
    const box = find('#why')
    if (chosen === undefined || event === undefined) return box.replaceChildren()
    const [title, list, end] = [document.createElement('h3'), document.createElement('ol'), document.createElement('p')]
    title.textContent = `Why was ${nameOf(event.subject)} ${VERBS[event.kind]} by ${nameOf(event.observer)}?`
    const { lines, beganMs } = why(chosen)
    for (const line of lines) {
      const item = document.createElement('li')
      item.textContent = line
      list.append(item)
    }
    end.textContent = truth(event, beganMs)
    const close = document.createElement('button')
    close.setAttribute('aria-label', 'Close')
    close.onclick = () => moveTo(nowMs, false)
    box.replaceChildren(close, title, list, end)
    // If its place is out of view, it floats above or below the click, wherever there is more room.
    box.classList.toggle('floating', false)
    const { top, height } = box.getBoundingClientRect()
    box.classList.toggle('floating', top < 0 || top + height > browser.innerHeight)
    const y = Math.min(chosenY, browser.innerHeight)
    box.style['top'] = `${y > browser.innerHeight / 2 ? y - 30 - box.getBoundingClientRect().height : y + 30}px`
  }

  /** The latest changes, with all that say the same of one member as one; a click tells why the last of its observers said so. */
  const drawChanges = (): void => {
    const groups = new Map<string, { readonly index: number; readonly event: Event; readonly observers: number[] }>()
    for (let index = view.next - 1; index >= 0 && index > view.next - 6 * size - 50; index--) {
      const event = events[index] as Event
      if (event.kind >= (START as number)) continue
      const key = `${event.subject} ${event.kind}`
      const known = groups.get(key)
      if (known !== undefined && known.event.atMs - event.atMs < 5000) known.observers.push(event.observer)
      else if (known === undefined && groups.size < 5) groups.set(key, { index, event, observers: [event.observer] })
    }
    find('#changes').replaceChildren(...[...groups.values()].map(({ index, event, observers }) => {
      const button = document.createElement('button')
      button.textContent = `${seconds(event.atMs, 2)}  ${nameOf(event.subject)} ${VERBS[event.kind]} by ${listed(observers)}`
      button.setAttribute('aria-pressed', String(chosen === index))
      button.setAttribute('data-index', String(index))
      button.onclick = () => {
        chosenY = button.getBoundingClientRect().top
        moveTo(nowMs, true, chosen === index ? undefined : index)
        // The buttons are new ones.
        find(`#changes [data-index="${index}"]`).focus()
      }
      return button
    }))
  }

  /** The last things that services had said and asked for by then. */
  const drawSaid = (): void => {
    for (const [place, all] of [['#said', data.said], ['#asked', data.requests]] as const) {
      const until = all.findLastIndex(({ atMs }) => atMs <= nowMs) + 1
      find(place).replaceChildren(...all.slice(Math.max(0, until - 4), until).reverse().map(({ atMs, host, words, severity = 'normal' }) => {
        const line = document.createElement('p')
        line.classList.toggle(severity, true)
        line.textContent = `${seconds(atMs, 2)}  ${nameOf(host)}: ${words}`
        return line
      }))
    }
  }

  /** Who holds each lease then, and the latest marks of each kind. */
  const drawApplication = (): void => {
    const held = data.terms.filter(({ fromMs, end }) => fromMs <= nowMs && nowMs < (end?.atMs ?? Infinity)).slice(-6)
    const leases = held.map(({ lease, host, token, supersededMs = Infinity }) =>
      `${nameOf(host)} ${supersededMs <= nowMs ? 'has not noticed that it lost' : 'holds'} lease "${lease}", token ${token}`)
    const past = data.marks.filter(({ atMs }) => atMs <= nowMs)
    const latest = [...new Set(past.map(({ kind }) => kind))].flatMap((kind) => past.filter((mark) => mark.kind === kind).slice(-2))
    const marks = latest.sort((one, other) => other.atMs - one.atMs).map(({ atMs, host, words }) => `${seconds(atMs, 2)}  ${nameOf(host)}: ${words}`)
    find('#application').replaceChildren(...[...leases, ...marks].map((words) => {
      const line = document.createElement('p')
      line.textContent = words
      return line
    }))
  }

  /** Who has no direct link to whom; those that miss the same peers are named together. */
  const brokenLinksText = (): string => {
    const peersOf = new Map<number, number[]>()
    for (const { observer, subject } of current(data.indirect)) {
      const peers = peersOf.get(observer) ?? []
      peers.push(subject)
      peersOf.set(observer, peers)
    }
    const observersOf = new Map<string, readonly number[]>()
    for (const [observer, peers] of [...peersOf].sort(([one], [other]) => one - other)) {
      const names = listed(peers)
      observersOf.set(names, [...(observersOf.get(names) ?? []), observer])
    }
    const links = [...observersOf].slice(0, 4).map(([names, observers]) => `from ${listed(observers)} to ${names}`)
    return links.length === 0 ? '' : ` No direct link ${links.join('; ')}${observersOf.size > links.length ? '; and more' : ''}.`
  }

  const draw = (): void => {
    const last = events[view.next - 1]
    if (last !== undefined && last.atMs > nowMs) view = new View(events, hosts)
    view.advance(nowMs)
    const fact = facts.findLast(({ fromMs }) => fromMs <= nowMs)
    const share = fact === undefined ? 1 : view.shareRight(fact)
    const going = bands.filter((band) => band.fromMs <= nowMs && band.fromMs < band.toMs && (nowMs < band.toMs || band.toMs === endMs)).map(({ label }) => (label.length > 24 ? label : label.replaceAll(' ', '\u00a0').replaceAll('|', '|\u2060')))
    // Beside a failure, praise for the member lists would read as a verdict on the run.
    const right = share < 1 ? `${Math.floor(100 * share)}% of the views are correct.` : data.hasFailed ? '' : 'The member lists are up to date.'
    const lacksViews = size === 1 || data.memberCount === 0
    find('aside h2').textContent = `${lacksViews ? 'What happened until' : 'Who sees whom at'} ${seconds(nowMs)}`
    find('#now').textContent = `${lacksViews ? '' : `${right} `}${going.length === 0 ? 'No fault is active.' : `Now: ${going.slice(0, 5).join('; ')}${going.length > 5 ? ` and ${going.length - 5} more` : ''}.`}${brokenLinksText()}`
    for (const [name, { left, width }] of Object.entries(data.drawings)) {
      const plot = find(`.plot.${name}`)
      const part = scale.at(nowMs)
      plot.querySelector('.cursor').style['left'] = `${(100 * (left + part * (width - left))) / width}%`
      plot.querySelector('.cursor b').textContent = seconds(nowMs)
      plot.querySelector('.cursor b').style['transform'] = `translateX(${-100 * part}%)`
      plot.classList.toggle('pinned', pinned)
      plot.setAttribute('aria-valuemax', String(Math.round(endMs)))
      plot.setAttribute('aria-valuenow', String(Math.round(nowMs)))
      plot.setAttribute('aria-valuetext', `${seconds(nowMs)}. ${right}`)
    }
    drawMatrix()
    drawChanges()
    drawApplication()
    drawSaid()
    drawWhy()
  }

  // Pointer and keys.

  const moveTo = (ms: number, isPinned: boolean, change?: number): void => {
    ;[nowMs, pinned, chosen] = [ms, isPinned, change]
    logLine?.setAttribute('aria-current', 'false')
    draw()
  }

  for (const [name, { left, width, height, rows }] of Object.entries(data.drawings)) {
    const plot = find(`.plot.${name}`)
    const tip = plot.querySelector('.tip')
    const pointed = ({ clientX, clientY }: Pointed) => {
      const box = plot.getBoundingClientRect()
      const [x, y] = [((clientX - box.left) / box.width) * width, ((clientY - box.top) / box.height) * height]
      const row = rows.find((one) => y >= one.y && y < one.y + one.height)
      return { x: clientX - box.left, y: clientY - box.top, room: box.width, ms: scale.ms(Math.min(1, Math.max(0, (x - left) / (width - left)))), row }
    }
    plot.addEventListener('pointermove', (event) => {
      const { x, y, room, ms, row } = pointed(event)
      if (!pinned) {
        nowMs = ms
        draw()
      }
      tip.hidden = row === undefined
      if (row === undefined) return
      const observers = (panels[row.panel] ?? []).filter((host) => view.up[host] === 1)
      const count = (state: number): number => observers.filter((host) => row.members.some((member) => host !== member && view.seen[host * size + member] === state)).length
      const others = observers.filter((host) => row.members.length > 1 || host !== row.members[0]).length
      const marking = new Set(current(data.indirect).filter(({ observer, subject }) => observers.includes(observer) && row.members.includes(subject)).map(({ observer }) => observer))
      tip.textContent = `${listed(row.members)}: ${count(1)} of ${others} list ${row.members.length > 1 ? 'them' : 'it'}${marking.size > 0 ? `, ${marking.size} as indirect` : ''}${count(2) > 0 ? `, ${count(2)} suspect ${row.members.length > 1 ? 'some' : 'it'}` : ''}${pinned ? ` at ${seconds(nowMs)}` : ''}`
      tip.style['left'] = `${x + 14 + tip.offsetWidth > room ? Math.max(0, x - 14 - tip.offsetWidth) : x + 14}px`
      tip.style['top'] = `${y + 16}px`
    })
    plot.addEventListener('pointerleave', () => void (tip.hidden = true))
    plot.addEventListener('click', (event) => {
      const { ms, row } = pointed(event)
      chosenY = event.clientY
      let nearest: number | undefined
      // The change of this row that is nearest, within a few pixels; otherwise the one that made it what it is there.
      const nearMs = scale.ms(scale.at(ms) + 8 / (width - left)) - ms
      let leastMs = Infinity
      if (row !== undefined) events.forEach((one, index) => {
        const awayMs = Math.abs(one.atMs - ms)
        if (one.kind >= (START as number) || one.atMs > ms + nearMs || awayMs > leastMs || !row.members.includes(one.subject) || panels[row.panel]?.includes(one.observer) !== true) return
        leastMs = awayMs
        nearest = index
      })
      if (nearest === undefined) moveTo(ms, !pinned)
      else moveTo(leastMs <= nearMs ? (events[nearest]?.atMs ?? ms) : ms, true, nearest)
    })
    plot.addEventListener('dblclick', () => moveTo(nowMs, false))
  }
  document.documentElement.addEventListener('keydown', (event) => {
    const { key, target } = event
    if (event.altKey || event.ctrlKey || event.metaKey || target.closest('.lines, .filters') !== null) return
    // Elsewhere these two scroll the page.
    if ((key === 'Home' || key === 'End') && target.closest('.plot') === null) return
    // Changes that follow one another closely are one press of the key.
    const [earlier, later] = [scale.at(nowMs) - 1 / 400, scale.at(nowMs) + 1 / 400]
    const moments = [0, ...events.map(({ atMs }) => atMs), ...facts.map(({ fromMs }) => fromMs), ...[...data.said, ...data.marks].map(({ atMs }) => atMs), ...data.terms.map(({ fromMs }) => fromMs), ...[...data.busy, ...data.indirect].flatMap(({ fromMs, toMs }) => [fromMs, Math.min(toMs, endMs)]), endMs].sort((one, other) => one - other)
    const moves: Readonly<Record<string, () => number | undefined>> = {
      ArrowRight: () => moments.find((ms) => scale.at(ms) >= later), ArrowLeft: () => moments.findLast((ms) => scale.at(ms) <= earlier), Home: () => 0, End: () => endMs,
    }
    const move = moves[key]
    if (move === undefined && key !== 'Escape') return
    event.preventDefault()
    moveTo(move?.() ?? nowMs, move !== undefined)
  })
  document.documentElement.addEventListener('click', ({ target }) => {
    const line = target.closest('.lines > *')
    if (line === null) return
    const { top } = line.getBoundingClientRect()
    moveTo(Number(line.dataset.ms), true)
    // The side panel has another height now, which must not move the line away from the pointer.
    browser.scrollBy(0, line.getBoundingClientRect().top - top)
    line.setAttribute('aria-current', 'time')
    logLine = line
  })
  browser.matchMedia('(prefers-color-scheme: dark)').addEventListener('change', draw)
  browser.addEventListener('resize', draw)
  draw()
}
