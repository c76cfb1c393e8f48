/**
 * What must hold for the store. The same object serves `checkProperty` and `rollcall-sim swarm --service`.
 * The default faults show its three bugs. For a service of your own, add `faults: 'thorough'`.
 */
import 'rollcall/sim/node'
import assert from 'node:assert/strict'
import { extname } from 'node:path'
import type { PropertyOptions } from 'rollcall/sim'

// .ts in a copy of the sources, and .js once they are compiled.
const extension = extname(import.meta.filename)

async function request(path: unknown): Promise<unknown> {
  const response = await fetch(`http://localhost:8080/${String(path)}`)
  assert.ok(response.ok)
  return response.json()
}

export function storeProperty(BUGS = ''): PropertyOptions<{ readonly invoices: readonly number[] }> {
  const env = { ROLLCALL_SEEDS: 'm0,m1,m2', DATABASE: 'http://db:5000', BUGS }
  return {
    program: (NAME) => ({ entry: new URL(`./server${extension}`, import.meta.url), env: { ...env, NAME } }),
    backends: { db: { entry: new URL(`./database${extension}`, import.meta.url) } },
    calls: ['login/ada', 'price', 'raise'],
    call: (_exports, path) => request(path),
    invariants: {
      'no invoice number is used twice': (sim) => {
        const invoices = sim.services.get('db')?.invoices ?? []
        assert.equal(invoices.at(-1) ?? 0, invoices.length)
      },
    },
    finally: {
      'a user has one session': (sim) => {
        const hosts = sim
          .cluster('m0')
          .presence.get('ada')
          .map(({ member }) => member.name)
        assert.ok(hosts.length <= 1, `ada is on ${hosts.join(' and ')}`)
      },
      'no host serves an old price': async (sim, calls) => {
        const raised = calls.filter((call) => call.with === 'raise').map(({ answer = 0 }) => Number(answer))
        for (const host of sim.running.filter((name) => name !== 'db')) {
          const price = Number(await sim.call(host, () => request('price')))
          assert.ok(price >= Math.max(...raised), `${host} serves ${price} after a raise to ${Math.max(...raised)}`)
        }
      },
    },
  }
}

const property: ReturnType<typeof storeProperty> = storeProperty(process.env['BUGS'])
export default property
