/** The services that are deployed, and what both kinds of rollout have in common. */
import assert from 'node:assert/strict'
import { ORDINARY_KEY, podName } from '../../ordinary.ts'

export type Reason = 'lost requests' | 'stalled rollout' | 'failed stop' | 'peers see failed'

export interface Verdict {
  /** The evidence for each reason to fail. A pass has none. */
  readonly reasons: Partial<Record<Reason, string>>
  /** How much was tried. */
  readonly extent: string
}

export interface Service {
  /** A file of `programs/`, or a recipe of the manual. */
  readonly entry: string
  readonly env?: Record<string, string>
  /** The simulated load, if it is more than the balancer's default. A wait that is only a little short needs it. */
  readonly requestsPerCheck?: number
  readonly expected: readonly Reason[]
}

export const SERVICES: Record<string, Service> = {
  'shutdown-recipe': { entry: 'shutdown.mjs', requestsPerCheck: 8, expected: [] },
  'fastify-recipe': { entry: 'fastify.mjs', env: { HOST: '0.0.0.0', HTTP_PORT: '8080' }, expected: [] },
  'short-wait': { entry: 'shutdown.mjs', env: { DRAIN_MS: '5000' }, requestsPerCheck: 8, expected: ['lost requests'] },
  'never-ready': { entry: 'never-ready.mjs', expected: ['stalled rollout'] },
  'shutdown-timeout': { entry: 'shutdown-timeout.mjs', expected: ['failed stop'] },
  'no-handler': { entry: 'no-handler.mjs', expected: ['lost requests', 'peers see failed'] },
  'plain-close': { entry: 'plain-close.mjs', expected: [] },
  'needs-a-peer': { entry: 'needs-a-peer.mjs', expected: [] },
}

export const HOSTS = ['m0', 'm1', 'm2']
export const GRACE_MS = 30_000

export function environmentOf(service: Service, host: string, seeds: readonly string[]): Record<string, string> {
  const NAME = podName(HOSTS.indexOf(host))
  return { NAME, ROLLCALL_SEEDS: seeds.join(), ROLLCALL_KEY: ORDINARY_KEY, ...service.env }
}

/** The Fastify recipe with the manual's steps for a load balancer. Its routes must fail `/ready` while it is `draining`. */
export function behindBalancer(recipe: string): string {
  const hook = 'onShutdown: () => app.server.close(),'
  assert(recipe.includes(hook))
  const steps = `metadata: { draining: false },
    async onShutdown() {
      await cluster.updateMetadata({ draining: true })
      await new Promise((resolve) => setTimeout(resolve, 8000))
      app.server.close()
    },`
  return recipe.replace(hook, steps)
}
