// Two connected clients and their database.
import 'rollcall/sim/node'
import { setImmediate } from 'node:timers/promises'
import { Simulation } from 'rollcall/sim'

export const program = () => ({ entry: new URL('./client.mjs', import.meta.url) })

export async function start(t, db, seed = 1, network = {}) {
  const sim = new Simulation({ seed, network, members: 2, program, backends: { db } })
  t.after(() => sim[Symbol.asyncDispose]())
  const connect = (host, options) => sim.call(host, (client) => client.connect(options))
  const query = (host, ...args) => sim.call(host, (client) => client.query(...args))
  const queryAfter = (ms, host, sql) => sim.call(host, (client) => void setTimeout(() => client.query(sql), ms))
  const reconnect = async () => {
    await sim.run(730)
    for (const host of ['m0', 'm1']) await connect(host)
  }
  await reconnect()
  return { sim, connect, query, queryAfter, reconnect }
}

export async function warningsOf(work) {
  const messages = []
  const record = ({ message }) => messages.push(message)
  process.on('warning', record)
  await work()
  await setImmediate()
  process.off('warning', record)
  return messages.join('\n')
}
