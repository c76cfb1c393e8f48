/**
 * `rollcall check` under real loss, in network namespaces: `node dist/test/programs/hosts/lossy-check.js [--case WORD]`.
 * Every host drops a tenth of the datagrams that it receives. The command runs on a host of its own, which reaches all members.
 */
import assert from 'node:assert/strict'
import { type ChildProcess, execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { rootOf } from '../../compatibility/builds.ts'
import { ORDINARY_KEY, ordinaryOptions, podNames } from '../../ordinary.ts'
import { type Namespaces, runCases } from './namespaces.ts'
import type { Report } from './partial-member.ts'
import { eventually, request } from './waiting.ts'

const CLI = fileURLToPath(new URL('../../../src/cli/main.js', import.meta.url))
const LOSS_PERCENT = 10
const RUNS = 40
/** The command gives up on a removed member after a few retries, and all of them can be lost. */
const MOST_MISSES = 1

const MEMBERS = ['a', 'b', 'c']
const OPERATOR = 'operator'
const HOSTS = [...MEMBERS, OPERATOR]
const NAMES = podNames(MEMBERS.length)

const hostOf = (space: string): string => `10.0.0.${HOSTS.indexOf(space) + 1}`

interface Result {
  readonly passed: boolean
  readonly output: string
}

class Site {
  readonly #spaces: Namespaces
  readonly #members: ChildProcess[] = []

  constructor(spaces: Namespaces) {
    this.#spaces = spaces
  }

  async start(): Promise<void> {
    const spaces = this.#spaces
    for (const space of ['c', OPERATOR]) spaces.add(space)
    for (const space of HOSTS) {
      spaces.plug(space, 'eth0', 'shared')
      spaces.inside(space, `ip addr add ${hostOf(space)}/24 dev eth0`)
      spaces.rules(space, ['add table inet faults', 'add chain inet faults in { type filter hook input priority 0; }'])
    }
    for (const [index, name] of NAMES.entries()) {
      const space = MEMBERS[index] as string
      const options = { ...ordinaryOptions(name), name, cluster: 'shop', host: hostOf(space), seeds: hostOf('a') }
      this.#members.push(spaces.spawn(space, 'partial-member.js', [rootOf('current'), JSON.stringify(options)]))
      await this.#reports()
    }
    await this.untilSizes([3, 3, 3])
  }

  drop(space: string, match: string): void {
    this.#spaces.rules(space, [`add rule inet faults in ${match} counter drop`])
  }

  async untilSizes(sizes: readonly number[]): Promise<void> {
    const holds = async () => (await this.#reports()).every(({ size }, index) => size === sizes[index])
    assert.ok(await eventually(holds), `the sizes never became ${sizes.join()}`)
  }

  async checkUnderLoss(): Promise<readonly Result[]> {
    for (const space of HOSTS) this.drop(space, `meta l4proto udp numgen random mod 100 < ${LOSS_PERCENT}`)
    const results: Result[] = []
    for (let run = 0; run < RUNS; run++) results.push(await this.#check())
    const lost = Number(/packets (\d+)/.exec(this.#spaces.inside(OPERATOR, 'nft list table inet faults'))?.[1])
    console.log(`  ${lost} replies to the command were lost`)
    assert.ok(lost > 0)
    const warnings = (await this.#reports()).flatMap((report) => report.warnings)
    assert.deepEqual(
      warnings.filter((text) => /^ROLLCALL_(KEY|CLUSTER)/.test(text)),
      [],
    )
    return results
  }

  #reports(): Promise<Report[]> {
    return Promise.all(this.#members.map((member) => request<Report>(member, 'report')))
  }

  #check(): Promise<Result> {
    const words = ['netns', 'exec', this.#spaces.nameOf(OPERATOR), process.execPath, CLI, 'check', hostOf('a')]
    const env = { ...process.env, ROLLCALL_CLUSTER: 'shop', ROLLCALL_KEY: ORDINARY_KEY }
    return new Promise((resolve) => {
      execFile('ip', words, { env }, (error, stdout, stderr) =>
        resolve({ passed: error === null, output: stdout + stderr }),
      )
    })
  }
}

function outputsOf(results: readonly Result[]): string {
  return results.map(({ output }) => output).join('\n')
}

async function checkWhole(spaces: Namespaces): Promise<void> {
  const site = new Site(spaces)
  await site.start()
  const results = await site.checkUnderLoss()
  const alarms = results.filter(({ passed, output }) => !passed || /^ {2}(note|wrong)|is split/m.test(output))
  console.log(`  false alarms: ${alarms.length} of ${RUNS}`)
  assert.equal(alarms.length, 0, outputsOf(alarms))
}

async function checkSplit(spaces: Namespaces): Promise<void> {
  const site = new Site(spaces)
  await site.start()
  for (const space of ['a', 'b']) site.drop(space, `ip saddr ${hostOf('c')}`)
  site.drop('c', `ip saddr { ${hostOf('a')}, ${hostOf('b')} }`)
  await site.untilSizes([2, 2, 1])
  const results = await site.checkUnderLoss()
  const misses = results.filter(({ output }) => !/^The cluster is split.*\n {2}2 members.*\n {2}1 member/.test(output))
  console.log(`  the split was named in ${RUNS - misses.length} of ${RUNS} runs`)
  assert.ok(misses.length <= MOST_MISSES, outputsOf(misses))
  const wrong = results.filter(
    ({ passed, output }) => !passed || !/is split|may\s+be\s+split|no\s+reply|too\s+late/.test(output),
  )
  assert.equal(wrong.length, 0, outputsOf(wrong))
}

const { values } = parseArgs({ options: { case: { type: 'string' } } })
await runCases({ 'a whole cluster': checkWhole, 'a split of two and one': checkSplit }, values.case)
