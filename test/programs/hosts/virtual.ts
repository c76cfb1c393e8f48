/** The simulator as a stage. */
import { Simulation } from '../../../sim/index.ts'
import { type HostsScenario, hostsOf, optionsOf } from './scenarios.ts'
import type { Stage } from './stage.ts'

/** Plays a scenario in virtual time. Rejects with what is wrong. */
export async function playVirtually(scenario: HostsScenario): Promise<void> {
  const hosts = hostsOf(scenario)
  // Members at an address that does not work break the checkers' rules; here the scenario itself says what must be.
  await using sim = new Simulation({ seed: 1, members: hosts, checks: false, options: (host) => optionsOf(scenario, host) })
  scenario.layout?.(sim)
  await scenario.story(virtualStage(sim, hosts), hosts)
}

function virtualStage(sim: Simulation, hosts: readonly string[]): Stage {
  /** Observer, event and name of each event. */
  const events: string[] = []
  /** Key: host. */
  const warnings = new Map(hosts.map((host): [string, string[]] => [host, []]))
  const listen = (host: string): void => void sim.cluster(host).on('warning', ({ message }) => warnings.get(host)?.push(message))
  sim.on('join', (observer, { name }) => events.push(`${observer} join ${name}`))
  sim.on('leave', (observer, { name }) => events.push(`${observer} leave ${name}`))
  for (const host of hosts) listen(host)
  return {
    addresses: (name, addresses) => sim.addresses(name, addresses),
    translate: (name, router, ports) => sim.translate(name, router, ports),
    disconnect: (name, forMs) => sim.disconnect(name, forMs),
    cut: (from, to) => sim.cut(from, to),
    network: (options) => sim.network(options),
    crash: (name) => sim.crash(name),
    restart(name) {
      sim.restart(name)
      listen(name)
    },
    run: (forMs) => sim.run(forMs),
    list: (host) => sim.cluster(host).members().map(({ name, address }) => `${name}@${address}`).sort(),
    count: (host, event, about) => events.filter((told) => told === `${host} ${event} ${about}`).length,
    warnings: (host) => warnings.get(host) ?? [],
  }
}
