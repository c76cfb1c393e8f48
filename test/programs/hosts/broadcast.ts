/** Runs the broadcast cases on real Node in network namespaces: `node dist/test/programs/hosts/broadcast.js [word]`. */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { CASES, HOSTS, type Lan, NAMES } from './broadcast-cases.ts'
import { Namespaces, obstacle, removeOnSignal } from './namespaces.ts'

const SETTLE_MS = 200
const REPLY_MS = 20_000

async function replyOf(child: ChildProcess): Promise<unknown> {
  const [{ result }] = await once(child, 'message', { signal: AbortSignal.timeout(REPLY_MS) })
  return result
}

async function realLan(spaces: Namespaces): Promise<Lan> {
  const children = new Map<string, ChildProcess>()
  for (const host of NAMES) {
    spaces.add(host)
    spaces.inside(host, 'sysctl -qw net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.default.rp_filter=0')
    for (const [index, [network, address]] of Object.entries(HOSTS[host]).entries()) {
      spaces.plug(host, `eth${index}`, network)
      spaces.inside(host, `ip addr add ${address}/16 dev eth${index} && ip route replace default dev eth${index}`)
    }
    const child = spaces.spawn(host, 'broadcast-host.js', [])
    children.set(host, child)
    await replyOf(child)
  }
  return {
    run(host, ...command) {
      const child = children.get(host) as ChildProcess
      child.send(command)
      return replyOf(child)
    },
    settle: () => sleep(SETTLE_MS),
    cut: (from, to) =>
      spaces.rules(to, [
        'add table ip cut',
        'add chain ip cut in { type filter hook input priority 0; }',
        `add rule ip cut in ip saddr ${HOSTS[from].shared} drop`,
      ]),
    disconnect: (host) => void spaces.inside(host, 'ip addr flush dev eth0 && ip link set eth0 down'),
  }
}

const reason = obstacle()
if (reason !== undefined) throw new Error(`This check cannot run: ${reason}`)
removeOnSignal()
for (const [number, [name, run]] of Object.entries(CASES).entries()) {
  if (!name.includes(process.argv[2] ?? '')) continue
  const spaces = new Namespaces(number)
  try {
    await run(await realLan(spaces))
    console.log(`holds: a broadcast ${name}`)
  } catch (error) {
    console.log(`DOES NOT HOLD: a broadcast ${name}\n${(error as Error).stack}`)
    process.exitCode = 1
  } finally {
    await spaces.close()
  }
}
