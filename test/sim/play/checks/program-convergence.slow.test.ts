/** When `admit` and `readMetadata` excuse the members of programs from agreeing. */
import { expect, it } from 'vitest'
import { play } from '../../../../sim/index.ts'
import { answersNode } from '../../node/hosts.ts'
import { entryFiles } from '../../node/process/programs.ts'

answersNode()
const save = entryFiles()

const LATER = "const later = (load, ms) => NAME === 'm1' && setTimeout(() => cluster.setMetadata({ load }), ms)"
const STAYS = 'setInterval(() => {}, 60_000)'
const READS_OWN =
  "class Load { constructor(raw) { if (NAME !== 'm1' && raw.load < 0) throw new Error('negative'); this.load = raw.load } }"
const READING = 'metadata: { load: 0 }, readMetadata: (raw) => new Load(raw)'

it.each([
  [
    'admit everybody, but have different keys',
    'keys: NAME.slice(1).repeat(64), admit: () => true',
    '',
    /never found each other/,
  ],
  ['hide a peer', "admit: ({ name }) => name !== 'm2'", '', undefined],
  [
    'admit only their tenant',
    "metadata: NAME === 'm2', admit: ({ metadata }) => metadata === (NAME === 'm2')",
    '',
    undefined,
  ],
  ['read metadata differently', 'metadata: {}, readMetadata: () => ({ readBy: NAME })', '', undefined],
  ['refuse a value for good', READING, 'later(-1, 2137)', /older metadata of m1. Its readMetadata has refused/],
  ['refuse a value that is corrected', READING, 'later(-1, 2137); later(1, 4137)', undefined],
])('Programs that %s', async (_, options, then, failure) => {
  const entry = save(`import { Cluster } from 'rollcall'
    const { NAME } = process.env
    ${READS_OWN}
    const cluster = new Cluster({ name: NAME, seeds: 'm0,m1', ${options} }).on('warning', () => {})
    cluster.start().catch(() => {})
    ${STAYS}
    ${LATER}
    ${then}`)
  const { outcome } = await play({ seed: 1, members: 3, steps: [] }, { program: (NAME) => ({ entry, env: { NAME } }) })
  expect(outcome).toMatchObject(failure === undefined ? { ok: true } : { message: expect.stringMatching(failure) })
})
