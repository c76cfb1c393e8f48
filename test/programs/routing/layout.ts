/** The addresses within a run's namespace, and the limits that all runs share. */

export const BACKENDS: readonly string[] = ['127.0.1.1', '127.0.1.2', '127.0.1.3', '127.0.1.4']
export const HTTP_PORT = 8080

/** Each router has a cluster of its own with the backends, so that none gains from the probes of another. */
export const GOSSIP_PORTS = { oldGateway: 7401, gateway: 7402, pool: 7403, checkingPool: 7404 } as const

/** How long every router waits for a backend. The example gateways have the same limit. */
export const TIMEOUT_MS = 2000

/** If requests are sent later than this, the machine is too busy for the figures to mean much. */
export const MOST_LAG_MS = 250

export function seedsAt(port: number): string {
  return BACKENDS.slice(0, 2)
    .map((host) => `${host}:${port}`)
    .join()
}
