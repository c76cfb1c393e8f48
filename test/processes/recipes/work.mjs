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
  cluster.on('message', ({ data }) => work('job', data, 200))
  // All calls begin at once, and wait for one connection.
  let connection = Promise.resolve()
  cluster
    .topic(`rows of ${process.env.NAME}`)
    .subscribe((id) => (connection = connection.then(() => work('row', id, 50))))
  cluster.on('leave', ({ name }) => work('leave', name, 2500))
}
