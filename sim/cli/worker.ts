/** The script of each worker thread of a swarm. Its `workerData` says what worlds are drawn from, and whose service is played. */
import { parentPort, workerData } from 'node:worker_threads'
import type { RunOptions } from '../play/options.ts'
import type { Job } from '../search/scenarios.ts'
import { tellCalls } from '../service/owner.ts'
import { inlineReplayer, type ReplayRequest } from './replayer.ts'
import { silence } from './service.ts'
import { loadUserCode, replayArguments } from './user-code.ts'
import { type Assignment, playerOf } from './worlds.ts'

async function optionsOf({ code, plan }: Assignment): Promise<RunOptions<unknown> | undefined> {
  // What programs print goes to their report.
  if (code.service !== undefined && !plan.application.runsPrograms) await silence()
  const loaded = await loadUserCode(code)
  // The swarm ends a thread that stands still, and goes on: nobody here is to end the whole program for that.
  tellCalls(() => {})
  return loaded?.options
}

const assignment = workerData as Assignment
const options = await optionsOf(assignment)
const play = playerOf(assignment.plan, options)
const replayer = inlineReplayer(options, replayArguments(assignment.code))

parentPort?.on('message', async (request: Job | ReplayRequest) => {
  const reply = 'method' in request ? { value: await replayer[request.method](request.scenario, request.patienceMs) } : await play(request)
  const { heapTotal, external } = process.memoryUsage()
  parentPort?.postMessage({ ...reply, heapBytes: heapTotal + external })
})
