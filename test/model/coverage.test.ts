/** The model's tables have a row for all of the public API. It reads the sources, so it sees a method as soon as it is added. */
import { posix } from 'node:path'
import { parseSync } from 'rolldown/utils'
import { expect, it } from 'vitest'
import { read } from '../repository.ts'
import { CALLS } from './calls.ts'
import { PLACES } from './places.ts'

/** The service implements these, and rollcall calls them. */
const IMPLEMENTED_BY_USERS = ['LeaseStore']

/** Fields that never change, and those through which other calls are made. */
const CONSTANT = ['Cluster.keys', 'Cluster.presence', 'Lease.name', 'Method.name', 'Topic.name']

function parse(path: string) {
  const text = read(path)
  const { program, comments } = parseSync(path, text)
  const internal = comments.filter(({ value }) => value.includes('@internal'))
  return { body: program.body, internalStarts: internal.map(({ end }) => end + text.slice(end).search(/\S/)) }
}

/** The classes and interfaces that the package exports, with their public members. */
function exportedTypes() {
  const exports = parse('src/index.ts').body.filter(({ source }) => source)
  return exports.flatMap(({ source, specifiers }) => {
    const { body, internalStarts } = parse(posix.join('src', source.value))
    const isPublic = ({ key, kind, start }) =>
      key !== undefined && key.type !== 'PrivateIdentifier' && kind !== 'constructor' && !internalStarts.includes(start)
    return body
      .map(({ declaration }) => declaration)
      .filter((node) => ['ClassDeclaration', 'TSInterfaceDeclaration'].includes(node?.type))
      .filter(({ id }) => specifiers.some(({ local }) => local.name === id.name))
      .map(({ id, body }) => ({ name: id.name, members: body.body.filter(isPublic) }))
  })
}

const TYPES = exportedTypes()

const nameOf = ({ key }) => key.name ?? key.property.name

it('The model uses every public method and property of Cluster and of its handles', () => {
  const handles = TYPES.filter(({ members }) => members.some(({ kind }) => kind === 'method'))
  const members = handles
    .filter(({ name }) => !IMPLEMENTED_BY_USERS.includes(name))
    // ClusterPool extends Pool, and so on.
    .flatMap(({ name, members }) => members.map((member) => `${name.replace(/^Cluster\B/, '')}.${nameOf(member)}`))
  expect(members).toEqual(expect.arrayContaining(['Cluster.asyncDispose', 'Keys.add', 'Pool.peers', 'Topic.publish']))
  const used = Object.entries(CALLS).flatMap(([name, { covers = [] }]) => [name.split(' ')[0], ...covers])
  const lacking = members.filter((member) => !used.includes(member) && !CONSTANT.includes(member))
  expect([...new Set(lacking)], 'Add these to calls.ts').toEqual([])
})

it('The model makes its calls inside every event of a cluster and of a lease', () => {
  const events = TYPES.filter(({ name }) => name.endsWith('Events')).flatMap(({ members }) => members.map(nameOf))
  expect(events).toEqual(expect.arrayContaining(['join', 'gain']))
  const used = Object.values(PLACES).map(({ inside }) => inside)
  const lacking = events.filter((event) => !used.includes(event))
  expect(lacking, 'Add these to places.ts').toEqual([])
})
