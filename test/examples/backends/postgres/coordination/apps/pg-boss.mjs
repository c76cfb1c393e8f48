import { PgBoss } from 'pg-boss'
import { connectionString, ignore } from './common.mjs'
import { work } from './jobs.mjs'

export { done } from './jobs.mjs'
const boss = new PgBoss({ connectionString }).on('error', ignore)

export async function start() {
  await boss.start()
  await boss.createQueue('work')
  await boss.work('work', { pollingIntervalSeconds: 0.5 }, ([job]) => work(job.data))
}

export const add = (id, seconds) => boss.send('work', { id }, seconds ? { startAfter: seconds } : {})
