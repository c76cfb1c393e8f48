/** A service that uses every feature and logs what it sees, so that a pin covers the clients' results as well as the datagrams. */
import type { Host } from '../../../sim/index.ts'

const VOTERS = ['m0', 'm1', 'm2']
const LEASE_MS = 2000
const TICK_MS = 900

type Ending = 'release' | 'leave' | 'close'

/** What the `call` steps of a scenario can ask for. */
export type FeatureService = Readonly<Record<Ending, () => Promise<void>>>

export function featureService({ name, cluster, log }: Host): FeatureService {
  const record = (what: string, ...values: unknown[]): void => log(`${what} ${JSON.stringify(values)}`)

  /** Logs the result or the error's code. A call that succeeds without a result is not logged. */
  async function attempt(what: string, call: () => unknown): Promise<void> {
    try {
      const result = await call()
      if (result !== undefined) record(what, result)
    } catch (error) {
      record(`${what} failed`, (error as NodeJS.ErrnoException).code)
    }
  }

  const lease = cluster.lease('job', { voters: VOTERS, leaseMs: LEASE_MS })
  lease.on('gain', ({ token, signal }) => {
    record('gain', token)
    signal.addEventListener('abort', () => record('abort', token, lease.token))
  })

  const { presence } = cluster
  presence.on('change', ({ member, changed, deleted }) => record('change', member.name, changed, deleted))

  const news = cluster.topic('news')
  news.subscribe((data, from) => record('news', from.name, data))
  news.on('gap', ({ from }) => record('gap', from.name))

  cluster.on('message', ({ data, reply }) => reply({ echo: data }))
  cluster.on('leave', (member) => record('entries after leave', member.name, presence.of(member.name).size))

  let round = 0
  function useEverything(): void {
    round++
    const peers = cluster.peers()
    const peer = peers[round % peers.length]?.name ?? 'nobody'
    record('round', round, cluster.state, lease.token, presence.find().length)
    void attempt('set', () => presence.set(`${name}/${round % 3}`, { round }))
    if (round % 4 === 0) void attempt('delete', () => presence.delete(`${name}/0`))
    void attempt('publish', () => news.publish({ round }))
    void attempt('send', () => cluster.send(peer, { round }))
    void attempt('ask', () => cluster.ask(peer, { round }))
    void attempt('broadcast', () => cluster.broadcast({ round }))
  }

  /** Ends with work queued, and calls again once the ending has begun. */
  async function end(ending: () => Promise<void>): Promise<void> {
    useEverything()
    const ended = ending()
    useEverything()
    await ended
  }

  // The host starts its member when this function has returned, so the first round comes before start().
  useEverything()
  setInterval(useEverything, TICK_MS)
  return {
    release: () => lease.release(),
    leave: () => end(() => cluster.leave()),
    close: () => end(() => cluster.close()),
  }
}
