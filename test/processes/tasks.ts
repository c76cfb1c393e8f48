/** Runs inside a `MemberProcess`: makes it a host of these keys, and records its spans in `state.spans`. */
export function hostTasks({ cluster, state, machineMs }, keys: readonly string[]): void {
  const { createTasks } = process.getBuiltinModule('node:module').createRequire(`${process.cwd()}/`)('rollcall/tasks')
  const { setTimeout: sleep } = process.getBuiltinModule('node:timers/promises')
  state.spans = []
  state.warnings = []
  cluster.on('warning', ({ code, message }) => code === 'ROLLCALL_TASK' && state.warnings.push(message))
  state.tasks = createTasks(cluster, 'poll', async (key, { signal }) => {
    const span = { key, host: cluster.self.name, from: machineMs(), to: Infinity }
    const stopMs = 50 * (state.spans.push(span) % 3)
    await sleep(2 ** 30, undefined, { signal }).catch(() => sleep(stopMs))
    span.to = machineMs()
  })
  state.tasks.set(keys)
}
