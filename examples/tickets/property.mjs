// property.mjs
import { request, setup } from './setup.mjs'
import assert from 'node:assert/strict'

const replicas = (sim) => sim.hosts.filter((host) => host !== 'redis' && !sim.process(host).stopRequested)
const sales = (sim, host = replicas(sim)[0]) => sim.call(host, () => request('GET', '/sales'))

export default {
  ...setup,
  faults: 'harsh',
  calls: ['order'],
  call: () => request('PUT', `/orders/${crypto.randomUUID().slice(0, 8)}`),
  finally: {
    'every host serves again': async (sim) => {
      for (const host of replicas(sim)) await sales(sim, host)
    },
    'an acknowledged order is kept': async (sim, calls) => {
      const { orders } = await sales(sim)
      for (const { answer } of calls) if (answer) assert.ok(orders.includes(answer), `${answer} is lost`)
    },
    'each order counts once': async (sim) => {
      const { orders, sold } = await sales(sim)
      assert.ok(sold === orders.length, `${orders.length} ordered, but ${sold} sold`)
    },
  },
}
