/** `rollcall why` against seven faults of real processes in network namespaces: `node dist/test/programs/hosts/why.js`. */
import assert from 'node:assert/strict'
import { type ChildProcess, execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { Namespaces, obstacle, removeOnSignal } from './namespaces.ts'

const CLI = fileURLToPath(new URL('../../../src/cli/main.js', import.meta.url))
const KEY = randomBytes(32).toString('base64')
const LIMIT_MS = 60_000
const FAULT_MS = 9000

const MEMBERS = ['seed', 'peer', 'killed', 'stopped', 'busy', 'walled']
const JOINERS = {
  key: { keys: randomBytes(32).toString('base64') },
  cluster: { cluster: 'staging' },
  blocked: {},
}
const HOSTS = [...MEMBERS, ...Object.keys(JOINERS)]

const addressOf = (name: string): string => `10.0.0.${HOSTS.indexOf(name) + 1}`

/** By what `why` is asked about: the first cause that it must give. */
const EXPECTED: readonly (readonly [fault: string, subject: string, text: RegExp])[] = [
  ['SIGKILL', 'killed', /^Cause: .*\n {2}1\. Its process was killed/m],
  ['SIGSTOP', 'stopped', /^Cause: it stalled .*\n {2}1\. Its process was frozen/m],
  ['a busy loop', 'busy', /^Cause: it stalled .* Its own code or garbage collection/m],
  ['a firewall', 'walled', /^Cause: it kept running.* A firewall or the network dropped/m],
  ['a wrong key', addressOf('key'), /^Cause: its key is wrong/m],
  ['a wrong cluster name', addressOf('cluster'), /^Cause: its cluster name differs/m],
  ['a blocked port', addressOf('blocked'), /^Nothing from \S+ has arrived/],
]

class Stage {
  readonly spaces = new Namespaces(0)
  readonly #processes = new Map<string, ChildProcess>()
  readonly #lists = new Map<string, readonly string[]>()

  connect(name: string): void {
    this.spaces.add(name)
    this.spaces.plug(name, 'eth0', 'shared')
    this.spaces.inside(name, `ip addr add ${addressOf(name)}/24 dev eth0`)
  }

  start(name: string, options: object = {}): void {
    const all = { name, keys: KEY, seeds: name === 'seed' ? [] : addressOf('seed'), ...options }
    const child = this.spaces.spawn(name, 'why-member.js', [JSON.stringify(all)])
    child.on('message', (names: readonly string[]) => this.#lists.set(name, names))
    this.#processes.set(name, child)
  }

  process(name: string): ChildProcess {
    return this.#processes.get(name)!
  }

  drop(name: string, rule: string): void {
    const chain = 'add chain inet faults in { type filter hook input priority 0; }'
    this.spaces.rules(name, ['add table inet faults', chain, `add rule inet faults in ${rule} drop`])
  }

  async until(title: string, holds: (lists: ReadonlyMap<string, readonly string[]>) => boolean): Promise<void> {
    const began = performance.now()
    while (!holds(this.#lists)) {
      assert.ok(performance.now() - began < LIMIT_MS, title)
      await sleep(50)
    }
  }

  async why(subject: string): Promise<string> {
    const command = [process.execPath, CLI, 'why', subject, addressOf('seed')]
    const words = ['netns', 'exec', this.spaces.nameOf('peer'), ...command]
    return (await promisify(execFile)('ip', words, { env: { ...process.env, ROLLCALL_KEY: KEY } })).stdout
  }
}

async function play(stage: Stage): Promise<void> {
  for (const name of HOSTS) stage.connect(name)
  stage.drop('seed', `ip saddr ${addressOf('blocked')} udp dport 7390`)
  for (const name of MEMBERS) stage.start(name)
  for (const [name, options] of Object.entries(JOINERS)) stage.start(name, options)
  await stage.until(
    'all members join',
    (lists) => lists.size === HOSTS.length && MEMBERS.every((name) => lists.get(name)?.length === MEMBERS.length),
  )

  stage.process('killed').kill('SIGKILL')
  stage.process('stopped').kill('SIGSTOP')
  stage.process('busy').send(FAULT_MS)
  stage.drop('walled', 'meta l4proto udp')
  await Promise.all([sleep(FAULT_MS), stage.until('four are removed', (lists) => lists.get('seed')?.length === 2)])
  stage.process('stopped').kill('SIGCONT')
  stage.spaces.rules('walled', ['delete table inet faults'])
  await stage.until('three return', (lists) => lists.get('seed')?.length === MEMBERS.length - 1)

  const answers = await Promise.all(EXPECTED.map(([, subject]) => stage.why(subject)))
  for (const [index, [fault]] of EXPECTED.entries()) console.log(`--- ${fault}\n${answers[index]}`)
  for (const [index, [fault, , text]] of EXPECTED.entries()) assert.match(answers[index]!, text, fault)
}

const problem = obstacle()
if (problem === undefined) {
  removeOnSignal()
  const stage = new Stage()
  try {
    await play(stage)
    console.log(`All ${EXPECTED.length} faults were told apart.`)
  } finally {
    await stage.spaces.close()
  }
} else throw new Error(`This check cannot run: ${problem}`)
