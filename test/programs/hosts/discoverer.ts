/** A process of `discovery.ts`: `node discoverer.js ROLE OPTIONS`. It sends real multicast, so it runs only in a network namespace. */
import assert from 'node:assert/strict'
import workers from 'node:cluster'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { Cluster } from '../../../src/index.ts'
import { DISCOVERY_GROUPS } from '../../../src/wire/discovery.ts'

const [role, options = '{}'] = process.argv.slice(2)
const udpSockets = () => readFileSync('/proc/net/udp', 'ascii').trim().split('\n').length - 1

if (role === 'primary') {
  // Three members as node:cluster workers. The first reports for all, once all are ready.
  workers.setupPrimary({ exec: fileURLToPath(new URL('member.js', import.meta.url)), args: [options] })
  const forked = [workers.fork(), workers.fork(), workers.fork()]
  await Promise.all(forked.map((worker) => once(worker, 'message')))
  forked[0]?.on('message', (report) => process.send?.(report))
  process.on('message', () => forked.forEach((worker) => worker.send('start')))
  process.on('disconnect', () => process.exit())
  process.send?.({ type: 'listed', list: [] })
} else {
  const taken = createSocket('udp4').bind(DISCOVERY_GROUPS.machine.port)
  await once(taken, 'listening')
  const warnings: string[] = []
  const blocked = new Cluster({ cluster: 'shop', discover: 'machine' }).on('warning', ({ message }) =>
    warnings.push(message),
  )
  assert.equal((await blocked.start()).joined, false)
  assert.match(warnings.join('\n'), /EADDRINUSE.*use seeds/)
  await blocked.close()
  taken.close()

  const first = new Cluster({ cluster: 'shop', discover: 'machine' })
  assert.equal((await first.start()).joined, true)
  await first.close()
  assert.equal(udpSockets(), 0)
  // The process must end by itself with this one running.
  await new Cluster({ cluster: 'shop', discover: 'machine', unref: true }).start()
}
