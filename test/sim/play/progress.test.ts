import { expect, it, onTestFinished, vi } from 'vitest'
import { Progress, realClock } from '../../../sim/play/progress.ts'

const CLEAR = '\r\u001b[K'

function written(terminal: object, timesMs: readonly number[]): readonly string[] {
  const texts: string[] = []
  let nowMs = 0
  const clock = vi.spyOn(realClock, 'now').mockImplementation(() => nowMs)
  onTestFinished(() => clock.mockRestore())
  const output = { ...terminal, write: (text: string) => texts.push(text) }
  const progress = new Progress(() => 'searching, run 7', output)
  for (nowMs of timesMs) progress.update()
  progress[Symbol.dispose]()
  return texts
}

it.each([true, false])('shows nothing in the first ten seconds (terminal: %s)', (isTTY) => {
  expect(written({ isTTY }, [0, 5000, 9999])).toEqual([])
})

it('logs a line every ten seconds, and none for those that it missed', () => {
  expect(written({}, [10_050, 15_000, 20_000, 55_000, 56_000])).toEqual([
    'rollcall: 10 s, searching, run 7\n',
    'rollcall: 20 s, searching, run 7\n',
    'rollcall: 55 s, searching, run 7\n',
  ])
})

it('overwrites one line that fits the terminal, and clears it in the end', () => {
  expect(written({ isTTY: true, columns: 26 }, [10_000, 10_001, 11_000])).toEqual([
    `${CLEAR}rollcall: 10 s, searching`,
    `${CLEAR}rollcall: 11 s, searching`,
    CLEAR,
  ])
})
