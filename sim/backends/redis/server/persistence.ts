import { keptAcrossRestarts } from '../../../service/backend-channel.ts'
import type { State } from './core.ts'

/**
 * Takes over the keys and functions of the host's last process, which are what Redis's append-only file holds. Cached scripts and
 * the configuration are lost, as in Redis.
 *
 * A command, script or transaction runs within one event, so a crash leaves each either done or not begun. That is the guarantee of
 * `appendfsync always`. A log on the disk would have to rewrite a whole value for each change, which is all that the package reports.
 */
export function persist({ databases, functionRegistry }: State): void {
  for (const [index, { keyspace }] of databases.entries())
    keyspace.entries = keptAcrossRestarts(`database ${index}`, keyspace.entries)
  functionRegistry.libraries = keptAcrossRestarts('functions', functionRegistry.libraries)
}
