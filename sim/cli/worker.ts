/** The script of each worker thread of a swarm. Its `workerData` says what worlds are drawn from, and whose service is played. */
import { workerData } from 'node:worker_threads'
import { loadAsWorker } from '../parallel/nested-search.ts'
import { serve } from '../parallel/thread.ts'
import type { RunOptions } from '../play/options.ts'
import type { Job } from '../search/scenarios.ts'
import { tellCalls } from '../service/owner.ts'
import { observeSettings, type SettingsRequest } from './program-settings.ts'
import { inlineReplayer, type ReplayRequest } from './replayer.ts'
import { silence } from './service.ts'
import { loadUserCode, replayArguments } from './user-code.ts'
import { withProcessWarnings } from './warnings.ts'
import { type Assignment, playerOf } from './worlds.ts'

async function optionsOf({ code, plan }: Assignment): Promise<RunOptions<unknown> | undefined> {
  // What programs print goes to their report.
  if (code.service !== undefined && !plan.application.runsPrograms) await silence()
  const loaded = await loadAsWorker(() => loadUserCode(code))
  // The swarm ends a thread that stands still, and goes on: nobody here is to end the whole program for that.
  tellCalls(() => {})
  return loaded?.options
}

const assignment = workerData as Assignment
const options = await optionsOf(assignment)
const play = withProcessWarnings(playerOf(assignment.plan, options))
const replayer = inlineReplayer(options, replayArguments(assignment.code))

type Request = Job | ReplayRequest | SettingsRequest

async function replyTo(request: Request): Promise<object> {
  if (!('method' in request)) return play(request)
  if (request.method === 'settings') return { value: await observeSettings(assignment.plan, options) }
  return { value: await replayer[request.method](request.scenario, request.patienceMs) }
}

serve(replyTo)
