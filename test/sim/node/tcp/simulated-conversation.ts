/** Plays a generated conversation between two simulated hosts. It uses only the public API, so it runs on older releases too. */
import net from 'node:net'
import { converse, conversationOf, SIDES } from './conversation.ts'

/** Lasting loss makes Linux give up too, once in a while. */
const FAULTS_MS = 20_000
/** The faults, as long again for the backoff, and the slowest readers. */
const DEADLINE_MS = 3 * FAULTS_MS

/** Returns the problems, and how long the conversation took. */
export async function simulateConversation(Simulation, seed, conversation = conversationOf(seed)) {
  const results = []
  let accepted = 0
  const talk = (socket, side) => void converse(socket, conversation, side).then((problems) => results.push(problems))
  const accept = (socket) => {
    accepted++
    talk(socket, 'server')
  }
  const service = ({ name }) => {
    if (name === 'server') net.createServer({ allowHalfOpen: true }, accept).listen(80)
  }
  const sim = new Simulation({ seed, members: SIDES, service })
  try {
    await sim.run(137)
    const startMs = sim.now
    injectFaults(sim, conversation.faults)
    await sim.call('client', () => talk(net.connect({ host: 'server', port: 80, allowHalfOpen: true }), 'client'))
    while (results.length < 2 && sim.now - startMs < DEADLINE_MS) await sim.run(50)
    const tookMs = sim.now - startMs
    const problems = results.length < 2 ? ['it hangs'] : []
    // Duplicates are still in flight.
    await sim.run(1000)
    if (accepted !== 1) problems.push(`the server accepted ${accepted} connections`)
    return { problems: [...problems, ...results.flat()], tookMs }
  } finally {
    await sim[Symbol.asyncDispose]()
  }
}

function injectFaults(sim, { link, partitions, stalls }) {
  const after = (ms, action) => sim.at(sim.now + ms, action)
  sim.network(link)
  after(FAULTS_MS, () => sim.network({}))
  for (const { side, atMs, forMs, isOneWay } of partitions) {
    const others = SIDES.filter((other) => other !== side)
    after(atMs, () => (isOneWay ? sim.cut([side], others) : sim.partition([side])))
    after(atMs + forMs, () => sim.heal())
  }
  for (const { side, atMs, forMs, kind } of stalls) after(atMs, () => sim[kind](side, forMs))
}
