import { onTestFinished, vi } from 'vitest'
import { readId } from '../../src/wire/bytes.ts'
import { INSTANCE_AT } from '../../src/wire/header.ts'
import { Nonces } from '../../src/wire/cipher.ts'
import { range, record } from '../features/topics/support.ts'

const { next } = Nonces.prototype

/** Makes an instance's encryption counter jump ahead with its next datagram. */
export function advanceCounter(instance: string, counter: number): void {
  const spy = vi.spyOn(Nonces.prototype, 'next').mockImplementation(function (this: Nonces, key, plain) {
    if (readId(plain, INSTANCE_AT) === instance) {
      this.counter = counter
      spy.mockRestore()
    }
    return next.call(this, key, plain)
  })
  onTestFinished(() => spy.mockRestore())
}

/** Logs the events that a renewal must not cause. */
export function troubleOf(clusters): string[] {
  const trouble = []
  for (const cluster of clusters) {
    for (const type of ['join', 'leave', 'suspect', 'warning'])
      cluster.on(type, ({ message, name }) => trouble.push(`${cluster.self.name}: ${type} ${message ?? name}`))
  }
  return trouble
}

/** One end of a conversation that sends each round's number in every way there is. */
export function exchange(cluster, peer: string) {
  const { name } = cluster.self
  const log = { send: [], broadcast: [], ask: [], replies: [], topic: record(cluster, peer) }
  cluster.on('message', ({ how, data, reply }) => {
    log[how].push(data)
    if (how === 'ask') reply(data)
  })
  const logReply = (reply) => log.replies.push(reply)
  return {
    name,
    send(round: number): void {
      void cluster.topic(name).publish(round)
      if (round % 5 === 0) void cluster.broadcast(round)
      cluster.send(peer, round)
      cluster.ask(peer, round).then(logReply, logReply)
      cluster.presence.set(`round/${round}`, round)
    },
    received: () => ({
      ...log,
      broadcast: sorted(log.broadcast),
      presence: sorted(cluster.presence.of(peer).values()),
    }),
  }
}

export function expectedOf(rounds: number) {
  const all = range(rounds)
  const broadcast = all.filter((round) => round % 5 === 0)
  return { send: all, ask: all, replies: all, topic: all, presence: all, broadcast }
}

function sorted(numbers: Iterable<number>): number[] {
  return [...numbers].toSorted((one, other) => one - other)
}
