/**
 * `rollcall why` and `history` against faults of real processes in network namespaces: `node dist/test/programs/hosts/why.js`.
 * It needs an otherwise idle machine. On a busy one, members record a shortage of CPU, and `why` gives that cause first.
 */
import assert from 'node:assert/strict'
import { type ChildProcess, execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { Namespaces, obstacle, removeOnSignal } from './namespaces.ts'

const CLI = fileURLToPath(new URL('../../../src/cli/main.js', import.meta.url))
const KEY = randomBytes(32).toString('base64')
const LIMIT_MS = 60_000
const FAULT_MS = 9000

const MEMBERS = ['seed', 'peer', 'killed', 'stopped', 'busy', 'walled']
const JOINERS: Readonly<Record<string, object>> = {
  key: { keys: randomBytes(32).toString('base64') },
  cluster: { cluster: 'staging' },
  blocked: {},
}
const HOSTS = [...MEMBERS, ...Object.keys(JOINERS)]

const FLEET = ['seed', 'api-1', 'api-2', 'zone-1', 'zone-2', 'web']

const addressOf = (name: string): string => `10.0.0.${[...HOSTS, ...FLEET].indexOf(name) + 1}`

/** By what `why` is asked about: the first cause that it must give. */
const EXPECTED: readonly (readonly [fault: string, subject: string, text: RegExp])[] = [
  ['SIGKILL', 'killed', /^Cause: .*\n {2}1\. Its process was killed/m],
  ['SIGSTOP', 'stopped', /^Cause: it stalled .*\n {2}1\. Its process was frozen/m],
  ['a busy loop', 'busy', /^Cause: it stalled .*(\n {2}1\.)? Its own code or garbage collection/m],
  ['a firewall', 'walled', /^Cause: it kept running.* A firewall or the network dropped/m],
  ['a wrong key', addressOf('key'), /^Cause: its key is wrong/m],
  ['a wrong cluster name', addressOf('cluster'), /^Cause: its cluster name differs/m],
  ['a blocked port', addressOf('blocked'), /^Nothing from \S+ has arrived/],
]

/** Joins the lines that the command has wrapped. The items of a list keep their own. */
const unwrapped = (text: string): string => text.replaceAll(/\n +(?! |\d\. )/g, ' ')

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

  async stop(name: string, signal: NodeJS.Signals): Promise<void> {
    this.process(name).kill(signal)
    await once(this.process(name), 'exit')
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

  async rollcall(...operands: readonly string[]): Promise<string> {
    const command = [process.execPath, CLI, ...operands, addressOf('seed')]
    const words = ['netns', 'exec', this.spaces.nameOf('peer'), ...command]
    return (await promisify(execFile)('ip', words, { env: { ...process.env, ROLLCALL_KEY: KEY } })).stdout
  }
}

async function playWhy(stage: Stage): Promise<void> {
  for (const name of HOSTS) stage.connect(name)
  stage.drop('seed', `ip saddr ${addressOf('blocked')} udp dport 7390`)
  // Processes that start together are short of CPU, which `why` would give as the first cause of a stall soon after.
  for (const name of HOSTS) {
    stage.start(name, JOINERS[name])
    await stage.until(`${name} starts`, (lists) => lists.has(name))
  }
  await stage.until('all members join', (lists) => MEMBERS.every((name) => lists.get(name)?.length === MEMBERS.length))

  // The gossip about four faults at once can use up a host's ICMP errors, and its closed port then looks like silence.
  stage.spaces.inside('killed', 'sysctl -qw net.ipv4.icmp_ratelimit=0')
  stage.process('killed').kill('SIGKILL')
  stage.process('stopped').kill('SIGSTOP')
  stage.process('busy').send(FAULT_MS)
  // An ICMP error from the killed member's host counts as a reply, so `walled` might not record that it was cut off.
  stage.drop('walled', 'meta l4proto { udp, icmp }')
  await Promise.all([sleep(FAULT_MS), stage.until('four are removed', (lists) => lists.get('seed')?.length === 2)])
  stage.process('stopped').kill('SIGCONT')
  stage.spaces.rules('walled', ['delete table inet faults'])
  await stage.until('three return', (lists) => lists.get('seed')?.length === MEMBERS.length - 1)

  const answers = await Promise.all(EXPECTED.map(([, subject]) => stage.rollcall('why', subject)))
  for (const [index, [fault]] of EXPECTED.entries()) console.log(`--- ${fault}\n${answers[index]}`)
  for (const [index, [fault, , text]] of EXPECTED.entries()) assert.match(unwrapped(answers[index]!), text, fault)
  console.log(`All ${EXPECTED.length} faults were told apart.`)
}

async function playHistory(stage: Stage): Promise<void> {
  const zone = ['zone-1', 'zone-2']
  const start = (name: string): void => stage.start(name, name === 'web' ? { name: undefined } : {})
  const listing = (size: number, names = ['seed']): Promise<void> =>
    stage.until(`${names.join()} list ${size}`, (lists) => names.every((name) => lists.get(name)?.length === size))
  const restart = async (name: string, signal: NodeJS.Signals): Promise<void> => {
    await stage.stop(name, signal)
    await listing(FLEET.length - 1)
    start(name)
    await listing(FLEET.length, FLEET)
  }
  for (const name of [...FLEET, 'peer']) stage.connect(name)
  for (const name of FLEET) start(name)
  await listing(FLEET.length, FLEET)

  for (const name of ['api-1', 'api-2']) await restart(name, 'SIGTERM')

  const sides = [
    ['api-1', 'api-2'],
    ['seed', 'web', ...zone],
  ]
  for (const [index, side] of sides.entries()) {
    for (const name of side) stage.drop(name, `ip saddr { ${sides[1 - index]!.map(addressOf).join()} }`)
  }
  for (const side of sides) await listing(side.length, side)
  await assert.rejects(stage.rollcall('keys'), {
    code: 3,
    stdout: /^The cluster is split.*\n {2}4 members.*\n {2}2 members/,
  })
  assert.equal(JSON.parse(await stage.rollcall('members', '--json')).sides?.length, 2)
  for (const name of FLEET) stage.spaces.rules(name, ['delete table inet faults'])
  await listing(FLEET.length, FLEET)

  for (let crash = 0; crash < 3; crash++) await restart('web', 'SIGKILL')

  for (const name of zone) stage.drop(name, 'meta l4proto udp')
  for (const name of zone) await stage.stop(name, 'SIGKILL')
  await listing(FLEET.length - zone.length)

  console.log(await stage.rollcall('history'))
  const { entries }: { entries: { kind: string }[] } = JSON.parse(await stage.rollcall('history', '--json'))
  assert.deepEqual(
    entries.map(({ kind }) => kind),
    ['outage', 'crash-loop', 'partition', 'deploy'],
  )
}

const problem = obstacle()
if (problem === undefined) {
  removeOnSignal()
  for (const play of [playWhy, playHistory]) {
    const stage = new Stage()
    try {
      await play(stage)
    } finally {
      await stage.spaces.close()
    }
  }
} else throw new Error(`This check cannot run: ${problem}`)
