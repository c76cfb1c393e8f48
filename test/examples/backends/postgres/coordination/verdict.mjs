export const HOSTS = ['m0', 'm1', 'm2']

// `faults` has sleep, crash, cut, heal and restartDatabase. `perform` runs a function on several hosts at once.
export function verdictOf(scene, { perform, ...faults }) {
  async function each(hosts, name, ...args) {
    const outcomes = await perform(hosts, name, args)
    for (const { error } of outcomes) if (error !== undefined) throw new Error(error)
    return outcomes.map(({ value }) => value)
  }
  const call = async (host, ...args) => (await each([host], ...args))[0]
  const rig = { ...faults, each, call, all: (...args) => each(HOSTS, ...args), sql: (text) => call('m1', 'sql', text) }
  return scene(rig).then(
    () => 'pass',
    ({ message }) => `fail: ${message.replaceAll(/\s+/g, ' ')}`,
  )
}
