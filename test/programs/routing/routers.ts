/** The routers that are compared. */
import type { ChildProcess } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { LAST_RELEASE, rootOf, type Version } from '../../compatibility/builds.ts'
import { launch, launchNode } from '../../processes/launch.ts'
import { BACKENDS, GOSSIP_PORTS, HTTP_PORT, seedsAt } from './layout.ts'
import { startHaproxy } from './proxies.ts'

export const OLD_GATEWAY = `${LAST_RELEASE}'s gateway`
export const GATEWAY = 'gateway'

/** Each starts a process that listens on that host. */
export const ROUTERS: Readonly<Record<string, (host: string) => ChildProcess>> = {
  [OLD_GATEWAY]: (host) => startGateway(host, GOSSIP_PORTS.oldGateway, LAST_RELEASE),
  'HAProxy, default checks': (host) => startHaproxy(host, BACKENDS, 'default'),
  'HAProxy, tuned': (host) => startHaproxy(host, BACKENDS, 'tuned'),
  [GATEWAY]: (host) => startGateway(host, GOSSIP_PORTS.gateway, 'current'),
  pool: (host) => startPool(host, GOSSIP_PORTS.pool),
  'pool with `check`': (host) => startPool(host, GOSSIP_PORTS.checkingPool, 'check'),
}

export function hostOf(router: string): string {
  return `127.0.2.${Object.keys(ROUTERS).indexOf(router) + 1}`
}

function startGateway(host: string, port: number, version: Version): ChildProcess {
  const env = { HOST: host, UDP_PORT: `${port}`, HTTP_PORT: `${HTTP_PORT}`, ROLLCALL_SEEDS: seedsAt(port) }
  // It would log a warning for each fault.
  return launch(process.execPath, [join(rootOf(version), 'dist/examples/gateway/gateway.js')], { env, stdio: 'ignore' })
}

function startPool(host: string, port: number, ...flags: string[]): ChildProcess {
  return launchNode(fileURLToPath(new URL('pool-process.js', import.meta.url)), [host, `${port}`, ...flags])
}
