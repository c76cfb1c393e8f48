import { join } from 'node:path'
import { expect, it } from 'vitest'
import { programActivity } from '../../../sim/play/program-activity.ts'
import { examine } from '../../../sim/search/examine.ts'
import { answersNode } from './hosts.ts'
import { project } from './projects.ts'

answersNode()

it.each([
  ['', false],
  [`require('node:fs').writeFileSync('/data/state', 'saved')`, true],
])('A program without a member or a socket is active only if it writes a file: %s', async (work, isActive) => {
  const entry = join(project({ 'entry.cjs': `setInterval(() => {}, 1e6); ${work}` }), 'entry.cjs')
  const run = await examine({ seed: 1, members: 1, steps: [] }, { program: () => ({ entry }) })
  expect(programActivity(run)).toMatchObject({ isActive })
})
