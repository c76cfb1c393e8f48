import { leaveTrace, programWith } from './support.mjs'

const common = { members: 2, faults: ['pause'], shrinkRuns: 0, reportDirectory: 'reports' }

export const correct = {
  ...common,
  runs: 2,
  program: programWith(),
  invariants: { "has the test's variable": () => process.env.OF_THE_TEST === 'set' },
}

export const buggy = { ...common, program: programWith('rejection') }

export const endless = { ...common, runs: 100_000, program: programWith(), invariants: { leaveTrace } }
