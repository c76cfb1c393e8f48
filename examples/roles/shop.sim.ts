/** The front end and four workers on simulated hosts, and what must hold for them under any faults. */
// #region sim
import assert from 'node:assert/strict'
import type { Program, PropertyOptions } from 'rollcall/sim'

const ROLES: Record<string, string> = { m0: 'front', m1: 'price', m2: 'price', m3: 'stock', m4: 'stock' }
export const ANSWER = 'tea costs 5, 12 in stock'

export const program = (NAME: string): Program => ({
  entry: new URL(NAME === 'm0' ? 'front.ts' : 'worker.ts', import.meta.url),
  env: { NAME, ROLE: ROLES[NAME] ?? 'stock', ROLLCALL_SEEDS: 'm0,m1,m3', ROLLCALL_KEY: 'ab'.repeat(32) },
})

export async function getTea(): Promise<string> {
  const reply = await fetch('http://m0:8080/tea', { signal: AbortSignal.timeout(10_000) })
  const body = await reply.text()
  assert.ok(reply.ok, body)
  return body
}

const property: PropertyOptions<unknown> = {
  members: 5,
  faults: 'harsh',
  program,
  calls: ['tea'],
  call: getTea,
  finally: {
    'no answer is wrong': (_sim, calls) => calls.every(({ error, answer }) => error !== undefined || answer === ANSWER),
    'it recovers': async (sim) => {
      for (const host of Object.keys(ROLES)) if (!sim.running.includes(host)) sim.restart(host)
      await sim.run(10_000)
      assert.equal(await sim.call('m0', getTea), ANSWER)
    },
  },
}
export default property
// #endregion
