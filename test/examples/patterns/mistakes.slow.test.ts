/** Each row of the table catches its mistakes. search.release.test.ts shows that it passes without them. */
import { describe, expect, it } from 'vitest'
import { play } from '../../../sim/index.ts'
import { answersNode } from '../../sim/node/hosts.ts'
import { entryFiles } from '../../sim/node/process/programs.ts'
import { replaced } from './code.ts'
import { optionsOf } from './pattern.ts'
import { scenarioOf, TABLE } from './table.ts'

answersNode()
const save = entryFiles()

describe.each(Object.entries(TABLE))('%s', (_, pattern) => {
  it.for(Object.entries(pattern.mistakes))('fails if it %s', { tags: 'replay' }, async ([, mistake]) => {
    const options = optionsOf(pattern, replaced(pattern.code, ...mistake.edit), save)
    const { outcome } = await play(scenarioOf(pattern, mistake), options)
    expect(outcome.ok ? 'it passes' : outcome.message.split('\n').slice(0, 3).join('\n')).toMatch(mistake.finds)
  })
})
