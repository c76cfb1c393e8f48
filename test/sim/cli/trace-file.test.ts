/** `run --trace` replaces only a trace. */
import { expect, it } from 'vitest'
import { refuseOverwrite } from '../../../sim/cli/outputs.ts'
import { project, saveIn } from '../node/projects.ts'

const replacing = (text: string) => () => refuseOverwrite('trace', saveIn(project(), 'notes.txt', text))

it.each(['3 things to do\n', '1.5 ms is the budget\n'])('keeps %j', (text) => {
  expect(replacing(text)).toThrow('that file exists')
})

it.each(['0 ms: crash m0\n', '0.25 ms: packet 1 lost\n', 'stream network: 0 numbers drawn\n'])(
  'replaces %j',
  (text) => {
    expect(replacing(text)).not.toThrow()
  },
)
