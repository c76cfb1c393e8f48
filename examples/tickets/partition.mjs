// partition.mjs
import { request, setup } from './setup.mjs'
import { Simulation } from 'rollcall/sim'

await using sim = new Simulation({ ...setup, seed: 1 }) // frees the memory of its processes at the end
await sim.run(1000)
await sim.call('m0', () => request('PUT', '/orders/first'))
console.log(await sim.call('m1', () => request('GET', '/sales')))
sim.partition(['m1'])
console.log(await sim.call('m1', () => request('GET', '/sales').catch((error) => error.name)))
