/** An editor shows these comments, so they must agree with the manual. */
import { expect, it } from 'vitest'
import { read } from '../repository.ts'

it.each([
  ['export function ownersOf', '{ local: true }', 'src/cluster/choices.ts'],
  ['update:', '`indirect`', 'src/cluster/listeners.ts'],
  ['async probe(', '`indirect`', 'src/cluster/cluster.ts'],
  ['async probe(', '`thread`', 'src/cluster/cluster.ts'],
  ['readonly waitForPredecessorMs', '`replaced`', 'src/cluster/start.ts'],
  ["on(event: 'join'", 'host', 'sim/simulation/simulation.ts'],
  ["on(event: 'leave'", 'host', 'sim/simulation/simulation.ts'],
])('The comment above "%s" mentions %s', (declaration, mention, path) => {
  const comments = [...read(path).matchAll(/\/\*\*([^]*?)\*\/\s*(?=(.*))/g)]
  expect(comments.find((match) => match[2].startsWith(declaration))?.[1]).toContain(mention)
})
