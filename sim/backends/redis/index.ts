import { flag, optional } from '../../../src/input/checks.ts'
import type { Backend } from '../../service/program.ts'
import { simulatorModule } from '../../location.ts'
import { checkOptions } from '../options.ts'
import { findPackage, type Requirement } from '../packages.ts'

/** The options of {@link redis}. */
export interface RedisOptions {
  /** Whether acknowledged writes survive a crash and a power loss, as with `appendfsync always`. Default: true. */
  readonly persists?: boolean | undefined
  /** Whether generated scenarios may crash and restart it. Default: true. */
  readonly crashes?: boolean | undefined
}

/** The corrections in `server/` rely on the internals of this very version. */
const JS_REDIS_SERVER: Requirement = {
  name: 'js-redis-server',
  version: '0.3.0',
  accepts: /^0\.3\.0$/,
  unusedPeers: ['ioredis', 'redis'],
}

/**
 * A Redis server on port 6379, for the option `backends`. It runs your project's copy of js-redis-server.
 * Rejects with `SIMULATION_OPTIONS` if an option is invalid, or if that package is missing or has another version.
 *
 * @experimental
 */
export async function redis(options: RedisOptions = {}): Promise<Backend> {
  checkOptions('redis', options, { persists: optional(flag) })
  const { persists = true, crashes = true } = options
  const { directory } = findPackage('redis', JS_REDIS_SERVER)
  const env = { PACKAGE_DIRECTORY: directory, PERSISTS: String(persists) }
  return { entry: simulatorModule('backends/redis/server/main').href, env, crashes }
}
