/** An invariant with a deadline: once the members agree, one of them must soon lead. */
import 'rollcall/sim/node'
import { oldestOf } from 'rollcall'
import { checkProperty } from 'rollcall/sim'

function service({ cluster, name }) {
  const state = { leads: false }
  setInterval(() => (state.leads = oldestOf(cluster.members())?.name === name), 1000)
  return state
}

// #region deadline
let okAtMs = 0
await checkProperty({
  service,
  faults: ['crash', 'restart'],
  onSimulation: () => (okAtMs = 0),
  invariants: {
    'a leader within 10 s': (sim) => {
      const services = [...sim.services.values()]
      if (!sim.converged() || services.length === 0 || services.some(({ leads }) => leads)) okAtMs = sim.now
      return sim.now - okAtMs < 10_000
    },
  },
})
// #endregion
