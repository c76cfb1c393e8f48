/** The command line of the fleet benchmark. */
import { parseArgs } from 'node:util'

const PHASES = ['idle', 'kill', 'vanish', 'restart', 'split', 'partial', 'zone'] as const
export type Phase = (typeof PHASES)[number]

export const USAGE = `node dist/test/programs/comparison/fleet/main.js [OPTION...] [SYSTEM...]

A system is rollcall (this build), serf, or the folder of a built or installed rollcall. Default: rollcall serf.
Each member has a pod's name, a key and about 100 bytes of metadata, which serf gets as tags.
The system node has only a start, in which bare Node processes bind a socket.

  --members N       8 to 128 (64)
  --phases A,B      what follows the start; split includes the heal (${PHASES.join()})
  --runs N          clusters of each system; the systems take turns (1)
  --wait SECONDS    give up this long after a phase began or last started a member (60)
  --idle-rate N     the most packets per member and second that count as idle (3)
  --cpu-limit N     millicores for each member; the first members get the limit once they have joined (none)
  --options JSON    further options for rollcall's Cluster
  --profile FOLDER  write CPU profiles of rollcall: one old member in each phase, and one restarted member
  --progress        print the traffic every 5 s, to stderr
  --json            print each phase as a line of JSON

Phases:

  start    members start one after another, at least 150 ms apart
  idle     nothing, for 10 s
  kill     one member gets SIGKILL
  vanish   one host goes silent
  restart  an eighth of the members leave, one every 500 ms; each is replaced at its address under a new name
  split    the link between two halves goes down, and comes back in the phase heal; each half has a seed
  partial  for 90 s the halves reach only themselves and the first seed; the figures include the repair, from which
           --wait counts, and every leave event is false
  zone     a third of the hosts go silent

A phase ends once all lists have been right and traffic has been idle for 4 s. Times count from its beginning.
A ">" marks a phase that was given up. If its lists are still wrong, the run ends there.

Columns:

  Right             the time from which every member lists exactly the members that it can reach
  Quiet             the time from which traffic, averaged over 4 s, is also within --idle-rate; that limit is
                    fixed, because a cluster that never calms down would inflate a measured one
  False             leave events about a running, reachable member
  CPU, Packets, kB  per member over the whole phase, including processes that start or exit in it
  Rate              packets per member and second in the last 4 s
  Harness           the share of one core that the benchmark itself used`

export interface Settings {
  readonly systems: readonly string[]
  readonly members: number
  readonly phases: readonly Phase[]
  readonly runs: number
  readonly waitMs: number
  readonly idleRate: number
  readonly cpuLimit: number | undefined
  readonly options: object
  readonly profile: string | undefined
  readonly progress: boolean
  readonly json: boolean
}

function phaseOf(name: string): Phase {
  const phase = PHASES.find((known) => known === name)
  if (phase === undefined) throw new Error(`${name} is not one of the phases: ${PHASES.join(', ')}`)
  return phase
}

export function settingsOf(args: string[]): Settings {
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      members: { type: 'string', default: '64' },
      phases: { type: 'string', default: PHASES.join() },
      runs: { type: 'string', default: '1' },
      wait: { type: 'string', default: '60' },
      'idle-rate': { type: 'string', default: '3' },
      'cpu-limit': { type: 'string' },
      options: { type: 'string', default: '{}' },
      profile: { type: 'string' },
      progress: { type: 'boolean', default: false },
      json: { type: 'boolean', default: false },
    },
  })
  const integer = (flag: 'members' | 'runs' | 'wait' | 'cpu-limit', min: number, max: number): number => {
    const value = Number(values[flag])
    if (Number.isInteger(value) && value >= min && value <= max) return value
    throw new Error(`--${flag} must be an integer from ${min} to ${max}`)
  }
  const idleRate = Number(values['idle-rate'])
  if (!(idleRate > 0)) throw new Error('--idle-rate must be a positive number')
  return {
    systems: positionals.length > 0 ? positionals : ['rollcall', 'serf'],
    members: integer('members', 8, 128),
    phases: values.phases.split(',').filter(Boolean).map(phaseOf),
    runs: integer('runs', 1, 100),
    waitMs: integer('wait', 10, 3600) * 1000,
    idleRate,
    cpuLimit: values['cpu-limit'] === undefined ? undefined : integer('cpu-limit', 10, 1000),
    options: JSON.parse(values.options),
    profile: values.profile,
    progress: values.progress,
    json: values.json,
  }
}
