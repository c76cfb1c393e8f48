import { onTestFinished } from 'vitest'
import { Simulation } from '../../../sim/index.ts'

/** Nobody is removed within a test. */
export const PATIENT = { probeIntervalMs: 30_000 }

export async function started(options = (_name) => ({}), members = ['a', 'b'], seed = 1) {
  const sim = new Simulation({ seed, members, warm: true, options })
  onTestFinished(() => sim[Symbol.asyncDispose]())
  await sim.run(200)
  const [a, b, c] = members.map((name) => sim.cluster(name))
  return { sim, a, b, c, until: (test) => sim.runUntil(test, { withinMs: 200_000 }) }
}

export const held = (cluster, owner = 'a') => Object.fromEntries(cluster.presence.of(owner))

/** Logs each change as `owner +changed -deleted`. */
export function changesOf(cluster) {
  const log = []
  cluster.presence.on('change', ({ member, changed, deleted }) => {
    log.push([member.name, ...changed.map((key) => `+${key}`), ...deleted.map((key) => `-${key}`)].join(' '))
  })
  return log
}

export function warningsOf(cluster) {
  const codes = []
  cluster.on('warning', ({ code, message }) => message.includes('presence') && codes.push(code))
  return codes
}
