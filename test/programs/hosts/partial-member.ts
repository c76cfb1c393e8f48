/** A member of `partial.ts`: `node partial-member.js PACKAGE_FOLDER OPTIONS`. It answers each message with a report. */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import type * as Rollcall from '../../../src/index.ts'

export interface Report {
  readonly size: number
  /** The peers that are `indirect` now. */
  readonly marked: readonly string[]
  /** So far: `marked NAME` or `cleared NAME` for each `update`, and `removed NAME` for each `leave`. */
  readonly events: readonly string[]
  readonly warnings: readonly string[]
}

const [folder = '', options = ''] = process.argv.slice(2)
const { Cluster }: typeof Rollcall = createRequire(join(folder, 'package.json'))('rollcall')
const events: string[] = []
const warnings: string[] = []
const cluster = new Cluster(JSON.parse(options))
  .on('update', ({ name, indirect }) => events.push(`${indirect ? 'marked' : 'cleared'} ${name}`))
  .on('leave', ({ name }) => events.push(`removed ${name}`))
  .on('warning', ({ code, message }) => warnings.push(`${code}: ${message}`))

await cluster.start()
process.on('disconnect', () => process.exit())
process.on('message', () => {
  const marked = cluster.peers().flatMap(({ name, indirect }) => (indirect ? [name] : []))
  process.send?.({ size: cluster.size, marked, events, warnings } satisfies Report)
})
