/** The part of the model that runs before every merge: every place once, with nearly every call. */
import { expect, it } from 'vitest'
import { play } from './play.ts'
import { sample } from './scenarios.ts'

it.each(sample())('The API keeps its rules in the place $place, with thread: $thread', async (scenario) => {
  expect(await play(scenario)).toEqual([])
})
