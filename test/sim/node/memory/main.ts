/**
 * Checks that long searches of the installed package run in bounded memory.
 *
 *     node dist/test/sim/node/memory/main.js nest|small
 */
import assert from 'node:assert/strict'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { Installation } from '../../../package/installation.ts'
import { pack, Project } from '../../../package/packed.ts'
import { ROOT } from '../../../repository.ts'
import { PACKAGES } from '../packages/versions.ts'

const HEAP_LIMIT_MIB = 512
const MAX_GROWTH_MIB = 20
const WHOLE_SEARCH_RUNS = 164

interface Measured {
  readonly runs: number
  readonly inLastRunMib: number
  readonly afterMib: number
}

const [, , service] = process.argv
assert.ok(service === 'nest' || service === 'small', 'Choose nest or small')

using scratch = new Project()
using project = new Installation('memory', [(await pack(scratch.folder)).file, ...(PACKAGES[service] ?? [])])
await project.install()
cpSync(join(ROOT, 'test/sim/node/memory/programs'), project.folder, { recursive: true })

async function search(...runs: readonly number[]): Promise<Measured> {
  const node = [process.execPath, '--expose-gc', `--max-old-space-size=${HEAP_LIMIT_MIB}`]
  const printed = await project.run('unshare', '--net', ...node, 'search.mjs', `${service}.mjs`, ...runs.map(String))
  console.log(`${service}, under a heap of ${HEAP_LIMIT_MIB} MiB: ${printed.trim()}`)
  return JSON.parse(printed) as Measured
}

if (service === 'nest') {
  assert.equal((await search()).runs, WHOLE_SEARCH_RUNS)
} else {
  const [short, long] = [await search(WHOLE_SEARCH_RUNS), await search(10 * WHOLE_SEARCH_RUNS)]
  assert.equal(long.runs, 10 * WHOLE_SEARCH_RUNS)
  for (const when of ['inLastRunMib', 'afterMib'] as const)
    assert.ok(long[when] - short[when] <= MAX_GROWTH_MIB, `${when} grew by more than ${MAX_GROWTH_MIB}`)
}
