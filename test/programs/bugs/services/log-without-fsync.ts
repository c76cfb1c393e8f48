// Each member appends the orders that it accepts to a log on its disk.
// Bug: an order is acknowledged without a sync, so a power loss can lose it.
import assert from 'node:assert/strict'
import fs from 'node:fs'

export function options(buggy) {
  return {
    service: ({ name }) => {
      const log = fs.openSync('/data/orders.log', 'a')
      const directory = fs.openSync('/data', 'r')
      fs.fsyncSync(directory)
      fs.closeSync(directory)
      const orders = new Set(fs.readFileSync('/data/orders.log', 'utf8').split('\n'))
      return {
        orders,
        accept() {
          const order = `${name}-${Date.now()}-${orders.size}`
          fs.writeSync(log, `\n${order}\n`)
          if (!buggy) fs.fdatasyncSync(log)
          orders.add(order)
          return order
        },
      }
    },
    calls: ['order'],
    call: (service) => service.accept(),
    finally: {
      'every acknowledged order is in the log': async (sim, calls) => {
        for (const name of sim.hosts) if (!sim.services.has(name)) sim.restart(name)
        await sim.runUntil(() => sim.hosts.every((name) => sim.services.has(name)), { withinMs: 60_000 })
        for (const { host, answer } of calls)
          if (answer) assert.ok(sim.service(host).orders.has(answer), `order ${answer} is lost`)
      },
    },
  }
}

export const proof = {
  seed: 1,
  members: 3,
  steps: [
    ...['m0', 'm1', 'm2'].map((host) => ({ atMs: 3000, do: 'call', host, with: 'order' })),
    ...['m0', 'm1', 'm2'].map((host) => ({ atMs: 3100, do: 'vanish', host })),
    ...['m0', 'm1', 'm2'].map((host) => ({ atMs: 4000, do: 'restart', host })),
  ],
}
