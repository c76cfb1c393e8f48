/**
 * A plaintext cluster of the last release is upgraded under traffic, in network namespaces:
 * `node dist/test/programs/hosts/upgrade.js`. It rolls forward, back, forward again and into encryption.
 */
import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { LAST_RELEASE, rootOf, type Version } from '../../compatibility/builds.ts'
import { ORDINARY_KEY as keys, ordinaryMetadata, podName } from '../../ordinary.ts'
import { kill } from '../../processes/launch.ts'
import { type Namespaces, runCases } from './namespaces.ts'
import type { Report } from './upgrade-member.ts'
import { eventually, request } from './waiting.ts'

const HOSTS = ['a', 'b', 'c']
const SEEDS = '10.0.0.1,10.0.0.2'
/** In each direction between any two members, before the next one restarts. */
const LEAST_ACKNOWLEDGED = 50

const ROLLOUTS: readonly (readonly [title: string, version: Version, options: object])[] = [
  ['upgrade', 'current', { sealing: 'accept' }],
  ['roll back', LAST_RELEASE, { sealing: 'accept' }],
  ['upgrade again', 'current', { sealing: 'accept' }],
  ['add the key', 'current', { keys, sealing: 'accept' }],
  ['encrypt', 'current', { keys, sealing: 'send' }],
  ['require encryption', 'current', { keys }],
]

class Site {
  readonly #spaces: Namespaces
  readonly #running = new Map<string, ChildProcess>()
  /** Key: instance. */
  readonly versions = new Map<string, Version>()
  /** The last report of each process that has left. */
  readonly departed: Report[] = []

  constructor(spaces: Namespaces) {
    this.#spaces = spaces
    spaces.add('c')
    for (const [index, host] of HOSTS.entries()) {
      spaces.plug(host, 'eth0', 'shared')
      spaces.inside(host, `ip addr add 10.0.0.${index + 1}/24 dev eth0`)
    }
  }

  async start(host: string, version: Version, options: object): Promise<void> {
    const name = podName(HOSTS.indexOf(host))
    const all = { name, cluster: 'shop', seeds: SEEDS, metadata: ordinaryMetadata(name), ...options }
    const child = this.#spaces.spawn(host, 'upgrade-member.js', [rootOf(version), JSON.stringify(all)])
    this.#running.set(host, child)
    const { instance } = await request<Report>(child, 'report')
    this.versions.set(instance, version)
  }

  /** Those that stay must get all that the leaving member has sent. */
  async stop(host: string): Promise<void> {
    const child = this.#running.get(host) as ChildProcess
    this.#running.delete(host)
    const last = await request<Report>(child, 'leave')
    await kill(child)
    this.departed.push(last)
    await this.#until(
      `the peers of ${host} have removed it, and have all its messages`,
      ({ instance, links, peers }) => {
        const { received, latestPublished } = links[last.instance] ?? {}
        const hasAll = received === last.links[instance]?.sent && latestPublished === last.published
        return hasAll && !peers.includes(last.instance)
      },
    )
  }

  untilWhole(): Promise<void> {
    return this.#until(
      'all members list and answer each other',
      ({ peers, links }) =>
        peers.length === HOSTS.length - 1 &&
        peers.every((peer) => (links[peer]?.acknowledged ?? 0) >= LEAST_ACKNOWLEDGED),
    )
  }

  async #until(what: string, holds: (report: Report) => boolean): Promise<void> {
    const reports = () => Promise.all([...this.#running.values()].map((child) => request<Report>(child, 'report')))
    if (await eventually(async () => (await reports()).every(holds))) return
    assert.fail(`It never happened that ${what}: ${JSON.stringify(await reports())}`)
  }
}

async function checkRollouts(spaces: Namespaces): Promise<void> {
  const site = new Site(spaces)
  for (const host of HOSTS) await site.start(host, LAST_RELEASE, { sealing: 'accept' })
  await site.untilWhole()
  for (const [title, version, options] of ROLLOUTS) {
    console.log(`  ${title}`)
    for (const host of HOSTS) {
      await site.stop(host)
      await site.start(host, version, options)
      await site.untilWhole()
    }
  }
  for (const host of HOSTS) await site.stop(host)

  const { departed, versions } = site
  assert.deepEqual(
    departed.flatMap(({ problems }) => problems),
    [],
  )
  assert.ok(departed.slice(-HOSTS.length).every(({ sealing }) => sealing === 'require'))
  let total = 0
  for (const sender of departed) {
    for (const receiver of departed) {
      const { sent = 0 } = sender.links[receiver.instance] ?? {}
      const { received = 0 } = receiver.links[sender.instance] ?? {}
      const pair = [sender, receiver].map(({ instance }) => versions.get(instance))
      assert.ok(received >= sent, `only ${received} of ${sent} messages from ${pair.join(' to ')} have arrived`)
      total += sent
    }
  }
  console.log(`  ${departed.length} processes left, none failed, and all ${total} guaranteed messages arrived`)
}

// The first use builds the release.
rootOf(LAST_RELEASE)
await runCases({ 'rollouts under traffic': checkRollouts })
