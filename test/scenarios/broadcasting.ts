import { Simulation } from '../../sim/index.ts'

export const KEYINGS = [
  ['without keys', {}],
  ['with keys', { keys: [new Uint8Array(32).fill(7)] }],
] as const

/** A settled cluster whose services record what they get, and reply with their name. `job` runs on the host of that name. */
export async function recording(keying, { options = (_name) => ({}), job = async (_cluster) => {}, ...others } = {}) {
  const sim = new Simulation({
    seed: 1,
    members: 5,
    ...others,
    options: (name) => ({ ...keying, ...options(name) }),
    service: ({ name, cluster }) => {
      const seen = {
        messages: [],
        warnings: [],
        joined: [],
        suspected: [],
        stats: () => cluster.stats().messaging.broadcasts,
      }
      cluster.on('message', (message) => {
        seen.messages.push(message)
        message.reply(name)
      })
      cluster.on('warning', ({ code, message }) => code === 'ROLLCALL_LIMIT' && seen.warnings.push(message))
      cluster.on('join', (member) => seen.joined.push(member.name))
      cluster.on('suspect', (member) => seen.suspected.push(member.name))
      if (name === 'job') void cluster.start().then(() => job(cluster))
      return seen
    },
  })
  await sim.run(3000)
  return sim
}

/** Encodes to 900 bytes. */
export const fullSize = (index) => String(index).padEnd(897, '.')

/** The senders take turns. Coarser ticks make fewer datagrams, and so a cheaper run. */
export async function broadcastFor(sim, forMs, senders, perSecond, dataOf = (index) => index, tickMs = 1) {
  const count = (forMs * perSecond) / 1000
  for (let index = 0; index < count; index++) {
    const tick = Math.floor((index * 1000) / perSecond / tickMs)
    sim.at(sim.now + tick * tickMs, () => void sim.cluster(senders[index % senders.length]).broadcast(dataOf(index)))
  }
  await sim.run(forMs)
  return count
}

/** How many messages a member got, and how many different ones. */
export function received(sim, name) {
  const { messages } = sim.service(name)
  return [messages.length, new Set(messages.map(({ data }) => data)).size]
}

export async function repliesOf(answers) {
  const replies = []
  for await (const { data } of answers) replies.push(data)
  return replies.toSorted((one, other) => one.localeCompare(other))
}
