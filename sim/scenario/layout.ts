/** Generates how hosts are connected: their addresses, routers and forwarded addresses. */
import { DEFAULT_PORT } from '../../src/runtime/seeds.ts'
import type { FaultKind } from '../kernel/faults.ts'
import { firstAddress } from '../machine/machine.ts'
import type { HostAddress } from '../network/routes.ts'
import { Dice } from './dice.ts'
import { momentIn, type Plan } from './plan.ts'
import { firstHosts, hostsOf, type Scenario, type Step } from './scenario.ts'

/** The port of all members, which the routers lead inwards. */
const INWARDS = { [DEFAULT_PORT]: DEFAULT_PORT }

/** The address that is forwarded to the seeds. */
const SEEDS_ADDRESS = '198.51.100.1'

/** The chance that a host is on a network or behind a router that others do without. */
const APART = 0.4

/** The kinds of faults that are a way to connect hosts. */
export const LAYOUTS: readonly FaultKind[] = ['own-network', 'ipv6', 'translation', 'forwarding']

/** The hosts that are connected in this way from the start. Each kind draws from its own stream. */
export function connectedBy(kind: FaultKind, plan: Plan): ReadonlySet<string> {
  if (plan.layout !== undefined) return new Set(plan.layout.filter((one) => one.kind === kind).map(({ host }) => host))
  const dice = new Dice(plan.seed, 'layout', kind)
  const chosen = dice.chance(0.5) ? firstHosts(plan).filter(() => dice.chance(APART)) : []
  if (plan.forcesLayout === true) chosen.push(dice.one(firstHosts(plan)))
  return new Set(plan.kinds.has(kind) ? chosen : [])
}

/** How the hosts are connected from the start: with two addresses or two families, behind routers, with seeds behind one address. */
export function drawLayout(
  plan: Plan,
  steps: readonly Step[],
): Pick<Scenario, 'steps'> & { readonly options: Pick<Scenario, 'options'> } {
  const { seed, members } = plan
  const [apart, both, translated] = [
    connectedBy('own-network', plan),
    connectedBy('ipv6', plan),
    connectedBy('translation', plan),
  ]
  const layout = firstHosts(plan).flatMap((host, index): readonly Step[] => {
    const addresses: HostAddress[] = [
      ...(apart.has(host) ? [{ address: addressIn('192.168', index), network: 'storage' }] : []),
      // Behind its router it has one that no host outside ever gets: it would take that host for itself.
      translated.has(host) ? addressIn('172.17', index) : firstAddress(index),
      ...(both.has(host) ? [`fd00::${(1 + index).toString(16)}`] : []),
    ]
    return [
      ...(addresses.length > 1 || translated.has(host) ? [{ atMs: 0, do: 'addresses', host, addresses } as const] : []),
      ...(translated.has(host)
        ? [{ atMs: 0, do: 'translate', host, router: routerOf(index), ports: INWARDS } as const]
        : []),
    ]
  })
  const forwards = drawForwards(plan)
  const options = hostsOf({ members, steps, seed }).flatMap((host, index) => {
    const own = {
      ...(both.has(host) ? { host: '::' } : {}),
      ...(translated.has(host) ? { advertise: { host: routerOf(index) } } : {}),
      ...(forwards.length > 0 ? { seeds: [SEEDS_ADDRESS] } : {}),
    }
    return Object.keys(own).length === 0 ? [] : [[host, own] as const]
  })
  return {
    steps: [...layout, ...forwards],
    options: options.length === 0 ? {} : { options: Object.fromEntries(options) },
  }
}

/** For each layout that the plan allows, the steps that give it to one host. */
export function layoutDraws(plan: Plan): readonly ((dice: Dice, host: string) => readonly Step[])[] {
  const kinds = LAYOUTS.filter((kind) => plan.kinds.has(kind))
  return kinds.map((kind) => (_dice, host) => drawLayout({ ...plan, layout: [{ kind, host }] }, []).steps)
}

function routerOf(host: number): string {
  return addressIn('198.18', host)
}

/** `network` is the first half of the address. */
function addressIn(network: string, host: number): string {
  return `${network}.${Math.floor(host / 250)}.${1 + (host % 250)}`
}

/** All seeds are behind one address, as a balancer or a floating one has it, and that leads elsewhere now and then. */
function drawForwards(plan: Plan): readonly Step[] {
  if (plan.layout !== undefined) {
    const hosts = [...connectedBy('forwarding', plan)]
    return hosts.length === 0 ? [] : [{ atMs: 0, do: 'forward', address: SEEDS_ADDRESS, hosts }]
  }
  const dice = new Dice(plan.seed, 'layout', 'forwarding')
  const hosts = firstHosts(plan)
  const times =
    dice.chance(0.3) || plan.forcesLayout === true
      ? [0, ...Array.from({ length: dice.whole(0, 2) }, () => momentIn(dice, plan))]
      : []
  const steps = times.map((atMs): Step => ({
    atMs,
    do: 'forward',
    address: SEEDS_ADDRESS,
    hosts: dice.some(hosts, dice.whole(1, Math.min(3, hosts.length))),
  }))
  return plan.kinds.has('forwarding') ? steps : []
}
