/** The program `rollcall`. */
import { check } from './check.ts'
import { history } from './history/command.ts'
import { keys } from './keys/command.ts'
import { key, members } from './live.ts'
import { type Program, runProgram } from './program.ts'
import { watch } from './watch.ts'
import { why } from './why/command.ts'

export const ROLLCALL: Program = {
  what: 'Inspects running rollcall clusters and runs simulations.',
  commands: {
    members,
    watch,
    history,
    why,
    check,
    key,
    keys,
    sim: {
      what: 'Runs the simulator (the same as rollcall-sim).',
      example: 'run --members 50 --loss 5% --crash 3@10s',
      table: {},
      hasOwnHelp: true,
      // Loaded only for this command, as it is much larger than the rest.
      run: async (words, console) => runProgram((await import('../../sim/cli/program.ts')).SIMULATOR, words, { ...console, program: `${console.program} sim` }),
    },
  },
  statuses: ['passed', 'unreached', 'usage', 'liveness', 'crash'],
}
