/** A primary with standbys, as the options of a property: once with a split brain, and once corrected. */
import { ordinaryOptions } from '../../ordinary.ts'

const property = (service) => ({
  service,
  options: ordinaryOptions,
  invariants: { 'one leader': (sim) => [...sim.services.values()].filter((one) => one.leads()).length <= 1 },
})

/** `m1` takes over when it finds `m0` failed, which may only be unreachable. Without a fault, this is safe. */
export const broken = property(({ name, cluster }) => {
  let leads = name === 'm0'
  cluster.on('leave', (member, reason) => {
    leads ||= name === 'm1' && member.name === 'm0' && reason === 'failed'
  })
  return { leads: () => leads }
})

export const corrected = property(({ cluster }) => {
  const lease = cluster.lease('leader', { voters: ['m0', 'm1', 'm2'], leaseMs: 9700 })
  return { leads: () => lease.token !== undefined }
})
