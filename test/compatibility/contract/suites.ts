/** Each release's own contract suite, taken from git history, against this build. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, describe } from 'vitest'
import { extract, type Release, rootOf, since, temporaryFolder } from '../releases.ts'
import { simulatedWorld } from './world.ts'

/** Replaces source text in a suite, so that the rest of the affected tests still applies. */
interface Exception {
  readonly why: string
  readonly before: RegExp
  readonly now: string
}

const BROADCAST_REMEDY: Exception = {
  why: 'Since 0.4 the error for a large broadcast ends with what to use instead.',
  before: /message: ('message takes 1003 bytes encoded, the limit is 900')/g,
  now: 'message: expect.stringContaining($1)',
}

const UNSENT_REPLY: Exception = {
  why: 'Since 0.4 the error for a reply that cannot be sent names the warning to look for.',
  before: /the answer of "b" cannot be sent, as the warnings there say/g,
  now: 'the reply from "b" cannot be sent; see the ROLLCALL_MESSAGE warning on that member',
}

const METADATA_AT_ONCE: Exception = {
  why: 'Since 0.16 setMetadata() shows at once inside a handler too. Before, a second change in one event undid the first.',
  before: /(expect\(seen\)\.toEqual\()\[0, 0\](\)\s+expect\(a\.self\.metadata\))/g,
  now: '$1[1, 1]$2',
}

const EXCEPTIONS: Record<Release, readonly Exception[]> = {
  '0.1': [
    {
      why: 'start() resolves with `size` since 0.2. `members` remains, but is not enumerable, so toEqual cannot see it.',
      before: /toEqual(\(\{ joined: \w+, members: \d+ \}\))/g,
      now: 'toMatchObject$1',
    },
    {
      why: 'Since 0.2 the error tells a closed port from a silent one.',
      before: /\$\{address\}: no answer/g,
      now: '$${address}: refuses',
    },
    {
      why: 'Since 0.2 `joined` is true only once a peer has reached the member.',
      before: /(b\.waitFor\('a'\)\))(\s+expect\(b\.joined\))/g,
      now: "$1; await world.settle(a.waitFor('b'));$2",
    },
    METADATA_AT_ONCE,
  ],
  '0.2': [
    {
      why: 'Since 0.3 send() and ask() take 1 MiB instead of 900 bytes.',
      before: /(send\('b', |ask\('b', )data\)(.*)tooLarge/g,
      now: "$1data.repeat(2000))$2{ code: 'ROLLCALL_MESSAGE' }",
    },
    {
      why: 'So does reply().',
      before: /reply\('x'\.repeat\(1000\)\)/g,
      now: "reply('x'.repeat(2_000_000))",
    },
    BROADCAST_REMEDY,
    UNSENT_REPLY,
    METADATA_AT_ONCE,
  ],
  '0.3': [BROADCAST_REMEDY, UNSENT_REPLY, METADATA_AT_ONCE],
  '0.4': [METADATA_AT_ONCE],
  '0.5': [METADATA_AT_ONCE],
  '0.6': [METADATA_AT_ONCE],
  '0.7': [METADATA_AT_ONCE],
  '0.8': [METADATA_AT_ONCE],
  '0.9': [METADATA_AT_ONCE],
  '0.10': [METADATA_AT_ONCE],
  '0.11': [METADATA_AT_ONCE],
  '0.12': [METADATA_AT_ONCE],
  '0.13': [METADATA_AT_ONCE],
  '0.14': [METADATA_AT_ONCE],
  '0.15': [METADATA_AT_ONCE],
}

/** The suites import nothing else of the package. */
const ENTRY = JSON.stringify(join(rootOf('current'), 'src/index.ts'))

/** The suites of a release, and the options that it gave to every member. */
async function suitesOf(release: Release) {
  const copy = temporaryFolder()
  // Since 0.3, the suites import a helper from the tests of topics.
  extract(release, copy, 'test/contract', ...(since('0.3').includes(release) ? ['test/layers/topics'] : []))
  const folder = join(copy, 'test/contract')
  const files = readdirSync(folder).filter((file) => !file.endsWith('.test.ts'))
  const unused = new Set(EXCEPTIONS[release])
  for (const file of files) {
    let text = readFileSync(join(folder, file), 'utf8').replaceAll("'../../src/index.ts'", ENTRY)
    for (const exception of EXCEPTIONS[release]) {
      if (text.match(exception.before)) unused.delete(exception)
      text = text.replaceAll(exception.before, exception.now)
    }
    writeFileSync(join(folder, file), text)
  }
  for (const { before } of unused) throw new Error(`The contract of ${release} does not contain: ${before}`)
  const modules = await Promise.all(files.map((file) => import(join(folder, file))))
  const { QUICK, ...exported } = Object.assign({}, ...modules)
  const suites = Object.keys(exported).filter((name) => /contract$/i.test(name))
  return { suites: suites.map((name) => exported[name]), defaults: QUICK }
}

/** Declares the tests of the releases' contracts. Loading them takes seconds, even if none of them is selected. */
export function describeContracts(releases: readonly Release[]): void {
  describe.each(releases)('The contract of %s:', async (release) => {
    const { suites, defaults } = await suitesOf(release)
    let world
    beforeEach(async () => {
      world = await simulatedWorld(defaults)
    })
    for (const suite of suites) suite({ title: 'this build', open: () => world })
  })
}
