/** Presence, beside a Redis hash for each room. */
import type { End } from './ends.ts'
import { awaited, type Contestant, measure, race, repeated, warmUp } from './race.ts'

const ROOMS = 1000

export async function presence(near: End): Promise<void> {
  const [far, redis, redisCpu] = [near.launchFarEnd(), near.redisClient(), near.redisMeter()]
  const clusters = [await near.joinFarEnds([far]), await near.joinFarEnds([far], { thread: true })]
  const rooms = Array.from({ length: ROOMS }, () => `room/${near.inputs.word(6)}/`)
  const users = Array.from({ length: 100_000 }, (_, id) => {
    const room = rooms[id % ROOMS] as string
    return { room, key: [room, id, near.inputs.word(4)].join(''), name: near.inputs.word(9) }
  })
  let since = 1.7e12
  const valueOf = (name: string) => ({ name, since: since++, devices: ['web', 'ios'] })

  function writers(count: number): Contestant[] {
    const written = users.slice(0, count)
    const hset = async (): Promise<number> => {
      const batch = redis.pipeline()
      for (const { room, key, name } of written) batch.hset(room, key, JSON.stringify(valueOf(name)))
      return (await batch.exec()).length
    }
    const ours = clusters.map((cluster) => ({
      step: async () => {
        for (const { key, name } of written) cluster.presence.set(key, valueOf(name))
        await far.receive(count)
        return count
      },
      others: [far.cpu],
    }))
    return [{ step: hset, others: [redisCpu] }, ...ours]
  }

  await warmUp(writers(1000), 30_000)
  for (const count of [1000, 100_000]) {
    const size = `${count.toLocaleString('en')} entries`
    const { presence: entries } = clusters[0]!
    const title = `\`presence.set()\` with replication, ${size}`
    // The one fill of the larger map follows the smaller row, which has warmed the same code up.
    await (count === 1000
      ? race(title, 'Redis `HSET`', writers(count))
      : measure(title, 'Redis `HSET`', writers(count), 1))
    await race(`\`presence.get()\`, ${size}`, 'Redis `HGET`', [
      awaited(
        async (index) => JSON.parse(await redis.hget(users[index % count]!.room, users[index % count]!.key)),
        20,
        [redisCpu],
      ),
      repeated((index) => entries.get(users[index % count]!.key)),
    ])
    const readRoom = async (index: number): Promise<unknown> =>
      Object.values<string>(await redis.hgetall(rooms[index % ROOMS])).map((text) => JSON.parse(text))
    await race(`\`presence.find()\` of one room, ${size}`, 'Redis `HGETALL`', [
      awaited(readRoom, 20, [redisCpu]),
      repeated((index) => entries.find(rooms[index % ROOMS]), 20),
    ])
  }
}
