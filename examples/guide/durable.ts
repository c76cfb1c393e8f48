/** Writes a file so that it survives a power loss, and then cuts the power. */
import 'rollcall/sim/node'
import { open, readFile, rename, writeFile } from 'node:fs/promises'
import { Simulation } from 'rollcall/sim'

// #region save
async function save(text: string) {
  await writeFile('/data/state.tmp', text, { flush: true }) // syncs the contents
  await rename('/data/state.tmp', '/data/state') // atomic, but a power loss can undo it
  const directory = await open('/data')
  await directory.sync() // now it cannot
  await directory.close()
}
// #endregion

const sim = new Simulation({ seed: 1, members: 1, service: () => ({ save }) })
await sim.run(1000)
await sim.call('m0', (service) => service.save('saved'))
sim.vanish('m0')
sim.restart('m0')
await sim.run(1000)
console.log('after the power loss:', await sim.call('m0', () => readFile('/data/state', 'utf8')))
