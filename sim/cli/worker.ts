/** The script of each worker thread of a swarm. Its `workerData` says what worlds are drawn from, and whose service is played. */
import { parentPort, workerData } from 'node:worker_threads'
import type { RunOptions } from '../play/options.ts'
import { tellCalls } from '../service/owner.ts'
import { inlineReplayer, type ReplayRequest } from './replayer.ts'
import { silence } from './service.ts'
import { loadUserCode, replayArguments } from './user-code.ts'
import { type Job, playerOf, type Worlds } from './worlds.ts'

async function optionsOf(code: Worlds): Promise<RunOptions<unknown> | undefined> {
  // What programs print goes to their report.
  if (code.service !== undefined && code.runsPrograms !== true) await silence()
  const loaded = await loadUserCode(code)
  // The swarm ends a thread that stands still, and goes on: nobody here is to end the whole program for that.
  tellCalls(() => {})
  return loaded?.options
}

const worlds = workerData as Worlds
const options = await optionsOf(worlds)
const play = playerOf(worlds, options)
const replayer = inlineReplayer(options, replayArguments(worlds))

parentPort?.on('message', async (request: Job | ReplayRequest) => {
  const reply = 'method' in request ? { value: await replayer[request.method](request.scenario, request.patienceMs) } : await play(request)
  const { heapTotal, external } = process.memoryUsage()
  parentPort?.postMessage({ ...reply, heapBytes: heapTotal + external })
})
