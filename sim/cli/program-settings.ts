/** A swarm learns the settings of its programs as `checkProperty` does: from the first run. */
import type { Settings } from '../../src/protocol/settings/settings.ts'
import type { WorkerThread } from '../parallel/thread.ts'
import type { RunOptions } from '../play/options.ts'
import { examine } from '../search/examine.ts'
import { scenarioFor } from '../search/generator.ts'
import { DEFAULTS } from '../search/options.ts'
import type { SearchPlan } from '../search/plan.ts'
import { memberSettings } from '../search/settings.ts'

export interface SettingsRequest {
  readonly method: 'settings'
}

/** The run does not depend on the swarm's seeds, so every shard learns the same. */
export async function observeSettings(
  plan: SearchPlan,
  options: RunOptions<unknown> = {},
): Promise<readonly Settings[]> {
  const { sim } = await examine(scenarioFor(plan, plan.firstTurn ?? { seed: DEFAULTS.seed }), options)
  return memberSettings(sim)
}

/** Resolves with the settings, or with the reason why there are none. Ends the thread. */
export async function requestSettings(
  thread: WorkerThread,
  signal: AbortSignal,
): Promise<readonly Settings[] | string> {
  const end = (): void => void thread.end()
  signal.addEventListener('abort', end)
  const reply = await thread.request<{ readonly value: readonly Settings[] }>({
    method: 'settings',
  } satisfies SettingsRequest)
  signal.removeEventListener('abort', end)
  await thread.end()
  return typeof reply === 'string' ? reply : reply.value
}
