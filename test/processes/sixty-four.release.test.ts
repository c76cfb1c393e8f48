import type { ChildProcess } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it, vi } from 'vitest'
import type { EightReport } from './eight.ts'
import { launchNode, nextMessage } from './launch.ts'

const EIGHT = fileURLToPath(new URL('../../dist/test/processes/eight.js', import.meta.url))

type Started = Extract<EightReport, { type: 'started' }>
type Whole = Extract<EightReport, { type: 'whole' }>

vi.setConfig({ testTimeout: 120_000 })

const children: ChildProcess[] = []

/** Both reports of a process, whenever they come. */
function startEight(number: number, ...seeds: readonly string[]): { readonly started: Promise<Started>; readonly whole: Promise<Whole> } {
  const child = launchNode(EIGHT, [`${number}`, ...seeds])
  children.push(child)
  return { started: nextMessage<Started>(child, ({ type }) => type === 'started'), whole: nextMessage<Whole>(child, ({ type }) => type === 'whole') }
}

describe('64 members, eight in each of eight processes', () => {
  afterAll(() => {
    for (const child of children) child.kill('SIGKILL')
  })

  it('see one another, and all 64 see the very same', async () => {
    const first = startEight(0)
    const { address } = await first.started
    const others = [1, 2, 3, 4, 5, 6, 7].map((number) => startEight(number, address))
    const whole = await Promise.all([first, ...others].map((each) => each.whole))
    const views = whole.flatMap((each) => each.views)
    expect(views).toHaveLength(64)
    expect(views[0]).toHaveLength(64)
    for (const view of views) expect(view).toEqual(views[0])
  })
})
