import assert from 'node:assert/strict'
import cron from 'node-cron'
import { exercise } from './exercise.mjs'

const times = []
const task = cron.schedule('* * * * * *', () => times.push(Date.now()))
await exercise(() => {
  assert.ok(times.length === 2 || times.length === 3)
  assert.equal(cron.getTasks().size, 1)
  return [task.id, times]
})
