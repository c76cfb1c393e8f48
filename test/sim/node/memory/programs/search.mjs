/** node --expose-gc search.mjs ENTRY [RUNS]: a harsh search in this thread. Prints its runs and the heap that stays, as JSON. */
import 'rollcall/sim/node'
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { checkProperty } from 'rollcall/sim'

const [entry, runs] = process.argv.slice(2)

function heapMib() {
  globalThis.gc()
  return Math.round(process.memoryUsage().heapUsed / 2 ** 20)
}

async function get() {
  const reply = await fetch('http://localhost:8080')
  assert.ok(reply.ok)
  return reply.text()
}

let played = 0
let inLastRunMib
const result = await checkProperty({
  program: (NAME) => ({ entry, env: { NAME } }),
  faults: 'harsh',
  seed: 1,
  runs: runs && Number(runs),
  calls: ['get'],
  call: get,
  finally: {
    'each host replies': async (sim) => {
      for (const host of sim.running) assert.equal(await sim.call(host, get), host)
      // What the search itself keeps is gone once it has returned.
      if (++played === Number(runs)) inLastRunMib = heapMib()
    },
  },
})
await sleep(10)
console.log(JSON.stringify({ runs: result.runs, inLastRunMib, afterMib: heapMib() }))
