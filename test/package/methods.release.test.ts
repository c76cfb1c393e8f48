/** The types of methods, in a project that `tsc --init` has made. */
import { mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { read, ROOT } from '../repository.ts'
import { LIMIT_MS, output, Project, run } from './packed.ts'

const TSC = join(ROOT, 'node_modules/typescript/bin/tsc')

/** messaging.md quotes these. */
const EXAMPLES = ['request.ts', 'typed-method.ts', 'requests.ts', 'features.ts']

const MISTAKES = `import { Cluster, type Method } from 'rollcall'
const cluster = new Cluster<{ zone: string }, string>({ metadata: { zone: 'a' } })
const take = cluster.method<{ key: string }, { left: number }>('take')
take.handle(async ({ key }, { from, signal }) => ({ left: signal.aborted ? 0 : (key + from.metadata.zone).length }))
export const inferred: Method<number, string, { zone: string }> = cluster.method('text', { read: Number, readReply: String })
export const untyped: Cluster = cluster
// @ts-expect-error a wrong request
await take.call('b', { left: 1 })
// @ts-expect-error a wrong reply
take.handle(() => ({ left: 'none' }))
// @ts-expect-error the handler forgets to return
take.handle(async () => {})
// @ts-expect-error the reply has no such field
void (await take.call('b', { key: 'k' })).key
// @ts-expect-error read gives another type
cluster.method<{ key: string }, number>('take', { read: String })
// @ts-expect-error without types, the reply is unknown
export const guess: number = await cluster.method('other').call('b', 1)
`

it('The examples of messaging.md compile, and wrong requests and replies do not', { timeout: LIMIT_MS }, async () => {
  using project = new Project()
  mkdirSync(join(project.folder, 'node_modules'))
  symlinkSync(ROOT, join(project.folder, 'node_modules/rollcall'))
  symlinkSync(join(ROOT, 'node_modules/@types'), join(project.folder, 'node_modules/@types'))
  project.write('package.json', '{ "type": "module" }')
  project.write('mistakes.ts', MISTAKES)
  for (const name of EXAMPLES) project.write(name, read(`examples/guide/${name}`))
  await output(project.folder, process.execPath, TSC, '--init', '--types', 'node', '--noEmit')
  expect(await run(project.folder, process.execPath, TSC)).toMatchObject({ code: 0, out: '' })
})
