/** Linux network namespaces around a switch, with no link to the machine's own network. Needs root, `ip` and `nft`. */
import { type ChildProcess, execFileSync } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { kill, launchNode } from '../../processes/launch.ts'

const SWITCH = 'switch'

export class Namespaces {
  readonly #prefix: string
  readonly #spaces: string[] = []
  readonly #children: ChildProcess[] = []

  /** `number` tells apart the sets of one process. */
  constructor(number: number) {
    this.#prefix = `rollcall-${process.pid}-${number}`
    this.add(SWITCH)
  }

  add(space: string): void {
    execFileSync('ip', ['netns', 'add', this.nameOf(space)])
    this.#spaces.push(space)
    // Otherwise the other addresses of a device go with the first.
    this.inside(space, 'ip link set lo up && sysctl -qw net.ipv4.conf.all.promote_secondaries=1')
  }

  /** Connects a new device of a host with the bridge of a network. */
  plug(space: string, device: string, network: string): void {
    const port = `${space}-${device}`.slice(-15)
    this.inside(
      SWITCH,
      `ip link show ${network} >/dev/null 2>&1 || { ip link add ${network} type bridge && ip link set ${network} up; }`,
    )
    this.inside(
      space,
      `ip link add ${device} type veth peer name ${port} netns ${this.nameOf(SWITCH)} && ip link set ${device} up`,
    )
    this.inside(SWITCH, `ip link set ${port} master ${network} && ip link set ${port} up`)
  }

  rules(space: string, lines: readonly string[]): void {
    execFileSync('ip', ['netns', 'exec', this.nameOf(space), 'nft', '-f', '-'], { input: `${lines.join('\n')}\n` })
  }

  inside(space: string, command: string): string {
    return execFileSync('ip', ['netns', 'exec', this.nameOf(space), 'sh', '-c', command], { encoding: 'utf8' })
  }

  nameOf(space: string): string {
    return `${this.#prefix}-${space}`
  }

  /** Runs a script, given relative to this folder, with an IPC channel. */
  spawn(space: string, script: string, words: readonly string[], env: Record<string, string> = {}): ChildProcess {
    const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`)
    const wrapper = ['ip', 'netns', 'exec', this.nameOf(space), 'env', ...variables]
    const child = launchNode(fileURLToPath(new URL(script, import.meta.url)), words, { wrapper })
    this.#children.push(child)
    return child
  }

  async close(): Promise<void> {
    await Promise.all(this.#children.map(kill))
    // A namespace lasts until the last process in it has ended.
    await sleep(200)
    for (const space of this.#spaces) execFileSync('ip', ['netns', 'del', this.nameOf(space)])
  }
}

/** Why there can be no such hosts here; undefined if there can. */
export function obstacle(): string | undefined {
  if (process.platform !== 'linux') return 'it needs the network namespaces of Linux'
  if (process.getuid?.() !== 0) return 'only root may make network namespaces'
  const name = `rollcall-${process.pid}-try`
  try {
    execFileSync('ip', ['netns', 'add', name], { stdio: 'pipe' })
  } catch (error) {
    return `no network namespace can be made here (${String(error).split('\n')[0]})`
  }
  try {
    execFileSync('ip', ['netns', 'exec', name, 'nft', 'add', 'table', 'inet', 'try'], { stdio: 'pipe' })
    return undefined
  } catch (error) {
    return `no packets can be filtered here (${String(error).split('\n')[0]})`
  } finally {
    execFileSync('ip', ['netns', 'del', name])
  }
}

/** Runs the cases whose title has that word. Each begins with the unconnected hosts `a` and `b`. */
export async function runCases(cases: Record<string, (spaces: Namespaces) => Promise<void>>, word = ''): Promise<void> {
  const reason = obstacle()
  if (reason !== undefined) throw new Error(`This check cannot run: ${reason}`)
  removeOnSignal()
  const chosen = Object.entries(cases).filter(([title]) => title.includes(word))
  for (const [number, [title, run]] of chosen.entries()) {
    console.log(title)
    const spaces = new Namespaces(number)
    try {
      spaces.add('a')
      spaces.add('b')
      await run(spaces)
    } catch (error) {
      console.log(`  FAILED: ${String(error)}`)
      process.exitCode = 1
    } finally {
      await spaces.close()
    }
  }
}

export function removeOnSignal(): void {
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, cleanUp)
}

/** Removes what an interrupted run leaves. The members end by themselves, as their parent is gone. */
function cleanUp(): void {
  const spaces = execFileSync('ip', ['netns', 'list'], { encoding: 'utf8' })
    .split('\n')
    .map((line) => line.split(' ', 1)[0] ?? '')
  for (const space of spaces)
    if (space.startsWith(`rollcall-${process.pid}-`)) execFileSync('ip', ['netns', 'del', space])
  process.exit(1)
}
