/** The types of tasks. This file is only compiled, against the built declarations. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expectTypeOf } from 'vitest'
import { Cluster } from 'rollcall'
import { createTasks, type TaskContext } from 'rollcall/tasks'

const cluster = new Cluster({ metadata: { role: 'feed' }, readMessage: String })

// The context gives the request and the reply, and the cluster the metadata.
const feeds = createTasks(cluster, 'feed', async (id: number, { handle }: TaskContext<{ amount: number }, string>) => {
  handle(async ({ amount }, { from }) => `${id} ${amount} ${from.name}`)
  return () => sleep(1)
})
expectTypeOf(await feeds.call(1, { amount: 2 }, { timeoutMs: process.env['TIMEOUT'] })).toEqualTypeOf<string>()
expectTypeOf(feeds.ownerOf(1)?.metadata.role).toEqualTypeOf<string | undefined>()
expectTypeOf(feeds.call).parameter(1).toEqualTypeOf<{ amount: number }>()

const polls = createTasks(
  cluster,
  'poll',
  async (url, { signal, fail }) => {
    expectTypeOf(signal.reason.kind).toEqualTypeOf<'moved' | 'dropped' | 'leaving' | 'lost' | 'failed'>()
    await fetch(url, { signal: AbortSignal.any([signal]) }).catch(fail)
    await sleep(1, undefined, { signal })
  },
  { weight: process.env['CORES'] },
)
expectTypeOf(await polls.call('url')).toBeUnknown()

createTasks(cluster, 'tick', () => {
  const timer = setInterval(() => {}, 1000)
  return () => clearInterval(timer)
})
