/** `rollcall-sim swarm` with ordinary members, to test the protocol: `node dist/test/sim/main.js swarm [FLAG...]`. */
import { SIMULATOR } from '../../sim/cli/program.ts'
import { swarmOver } from '../../sim/cli/swarm.ts'
import { runInProcess } from '../../src/cli/process.ts'

const swarm = swarmOver(new URL('../../sim/cli/worker.js', import.meta.url), { ordinaryMembers: true })

await runInProcess({ ...SIMULATOR, commands: { ...SIMULATOR.commands, swarm } }, 'node dist/test/sim/main.js')
