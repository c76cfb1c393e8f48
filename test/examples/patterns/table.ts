/**
 * Every way to reach a goal that the manual recommends. To add one, show its code on the page, write a `Pattern` in rows/,
 * and list it here.
 */
import type { Mistake, Pattern } from './pattern.ts'
import * as caches from './rows/caches.ts'
import * as calls from './rows/calls.ts'
import * as connections from './rows/connections.ts'
import * as keys from './rows/keys.ts'
import * as leases from './rows/leases.ts'
import * as membership from './rows/membership.ts'
import * as messages from './rows/messages.ts'
import * as metadata from './rows/metadata.ts'
import * as methods from './rows/methods.ts'
import { auctions } from './rows/objects.ts'
import { shardedStore } from './rows/store.ts'
import { savedState } from './rows/task-state.ts'
import { uptime } from './rows/tasks.ts'

export const TABLE: Readonly<Record<string, Pattern>> = {
  'The sharded store': shardedStore,
  'A cache that a topic invalidates': caches.invalidated,
  'A sharded cache': caches.sharded,
  'Settings that a broadcast refreshes': caches.refreshed,
  'A slow subscriber': messages.slowSubscriber,
  'Asking all members': messages.askAll,
  'Presence after a start': messages.presence,
  'Connections by handlers': membership.handlers,
  'Peers by events()': membership.events,
  'Peers by views': membership.views,
  'Owners by views': membership.owners,
  'Waiting for the cluster': membership.joined,
  'A job on the oldest member': membership.oldest,
  'A fenced job': leases.fenced,
  'A job that publishes': leases.publishing,
  'A format by version': metadata.versions,
  'Load as metadata': metadata.load,
  'Key rotation by a file': keys.byFile,
  'Key rotation by calls': keys.byCalls,
  'Enabling encryption': keys.enabling,
  'A pool with retry': calls.pool,
  'Workers by role': calls.roles,
  'Counting on the owner': calls.counter,
  'A shutdown in steps': calls.shutdown,
  'A retry by mayHaveRun': methods.retry,
  'Calling all members': methods.callAll,
  'Deadlines and retries of objects': auctions,
  'An uptime checker': uptime,
  'A connection for each key': connections.feeds,
  'A task that fails halfway': connections.halfway,
  'Draining tasks': connections.drain,
  'A task that saves its state': savedState,
}

export const scenarioOf = ({ members = 3 }: Pattern, { seed = 1, steps }: Mistake) => ({ seed, members, steps })
