import { Logger, run } from 'graphile-worker'
import { ignore, MODE, newPool } from './common.mjs'
import { work } from './jobs.mjs'

export { done } from './jobs.mjs'
let runner

export async function start() {
  runner = await run({
    pgPool: newPool(),
    logger: new Logger(() => ignore),
    noHandleSignals: true,
    crontab: '',
    pollInterval: MODE === 'notify' ? 60_000 : 1000,
    taskList: { work },
  })
  runner.promise.catch(ignore)
}

export const add = (id, seconds) =>
  runner.addJob('work', { id }, seconds ? { runAt: new Date(Date.now() + seconds * 1000) } : {})
