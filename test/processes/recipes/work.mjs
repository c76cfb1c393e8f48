/** What every member does beside HTTP. Each handler prints that it has begun, and ends with a row in the table `work`. */
import { writeSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

export function addWork(cluster, database) {
  async function work(kind, id, ms) {
    writeSync(1, `${kind} ${id}\n`)
    await sleep(ms)
    await database.query('INSERT INTO work VALUES ($1)', [`${process.env.NAME} ${kind} ${id}`])
  }
  cluster.topic('orders').subscribe((id) => work('order', id, 200), { concurrency: 16 })
  cluster.method('charge').handle((id) => work('charge', id, 300))
  cluster.on('leave', ({ name }) => work('leave', name, 2500))
}
