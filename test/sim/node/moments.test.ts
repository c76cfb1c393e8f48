/** What a run tells of its hosts right after they have done it: the places where a fault finds most. */
import http from 'node:http'
import { once } from 'node:events'
import { describe, expect, it } from 'vitest'
import { type Host, type Moment, Simulation } from '../../../sim/index.ts'
import { answersNode, hosts } from './hosts.ts'

answersNode()

const hello = (): http.Server => http.createServer((_, response) => response.end('hello')).listen(80)

async function ask(): Promise<number | undefined> {
  const [response] = await once(http.get('http://a/', { agent: false }), 'response') as [http.IncomingMessage]
  return response.resume().statusCode
}

describe('The moments of a host', () => {
  it('are what it has done for its service over a connection, on both sides, in their order', async () => {
    const sim = hosts({ a: hello, b: () => {} })
    const seen: string[] = []
    sim.on('moment', (host, moment) => seen.push(`${sim.now.toFixed(0)} ${host} ${moment}`))
    await sim.run(100)
    expect(seen).toEqual([])
    expect(await sim.call('b', ask)).toBe(200)
    expect(seen).toEqual(['100 b connect', '101 a connect', '102 b send', '103 a send', '103 a answer'])
  })

  it('are what its service says by its cluster, and not what members say by themselves', async () => {
    const sim = new Simulation<Host>({
      seed: 1, members: ['a', 'b'], warm: true, network: { latencyMs: 1 },
      service: (host) => {
        host.cluster.on('message', ({ reply }) => reply('yes'))
        return host
      },
    })
    const seen: string[] = []
    sim.on('moment', (host, moment) => seen.push(`${host} ${moment}`))
    await sim.run(5000)
    expect(seen).toEqual([])
    expect(await sim.call('a', ({ cluster }) => cluster.ask('b', 'ready?'))).toBe('yes')
    expect(seen).toEqual(['a send', 'b send', 'b answer'])

    // Fragments, retransmissions, acknowledgements and subscriptions add none.
    seen.length = 0
    await sim.call('b', ({ cluster }) => cluster.topic('news').subscribe(() => {}))
    await sim.run(1000)
    sim.network({ latencyMs: 1, loss: 0.1 })
    await sim.call('a', ({ cluster }) => cluster.ask('b', 'x'.repeat(50_000), { timeoutMs: 10_000 }))
    await sim.call('a', ({ cluster }) => cluster.topic('news').publish(1))
    await sim.run(2000)
    expect(seen).toEqual(['a send', 'b send', 'b answer', 'a send'])
  })

  it.each<[Moment, string]>([['connect', 'ECONNRESET'], ['answer', '200']])('come before what follows: a crash right after "%s" leaves the client with %s', async (wanted, outcome) => {
    const sim = hosts({ a: hello, b: () => {} })
    sim.on('moment', (host, moment) => {
      if (host === 'a' && moment === wanted) sim.crash('a')
    })
    await sim.run(100)
    expect(String(await sim.call('b', () => ask().catch((error: NodeJS.ErrnoException) => error.code)))).toBe(outcome)
    expect(sim.running).toEqual(['b'])
  })
})
