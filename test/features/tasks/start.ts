import { createTasks } from '../../../src/features/tasks/index.ts'
import { startMembers, warningsOf } from '../../support/members.ts'

/** A task that does nothing until it must stop. */
export const idle = () => () => {}

/** Only the first member sets keys. `act` calls its handle on its host, and then lets time pass. */
export async function start(task, { keys = ['k'], members = 1 } = {}) {
  const service = ({ cluster }) => ({ cluster, tasks: createTasks(cluster, 'poll', task) })
  const { sim, names, members: clusters } = await startMembers({ members, service })
  const warnings = warningsOf(...clusters)
  const act = async (call, ms = 100) => {
    await sim.call(names[0], ({ tasks, cluster }) => void call(tasks, cluster))
    await sim.run(ms)
  }
  await act((tasks) => tasks.set(keys))
  const { tasks } = sim.service(names[0])
  return { sim, names, tasks, cluster: clusters[0], warnings, act, stats: () => clusters[0].stats().tasks.poll }
}
