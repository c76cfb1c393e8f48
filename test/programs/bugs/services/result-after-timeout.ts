// A dispatcher sends a job to a worker, and to the next one if no result comes within two seconds.
// Bug: a result that comes after its timeout is still handled, so the job is completed twice.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'

export function options(buggy) {
  let completed: string[] = [] // the mails that went to customers
  return {
    onSimulation: () => {
      completed = []
    },
    service: ({ name, cluster }) => {
      const jobs = new Map()
      let count = 0,
        turn = 0
      function dispatch(id, attempt) {
        const peers = cluster.peers()
        if (peers.length > 0) cluster.send(peers[turn++ % peers.length].name, { run: id, attempt })
        jobs.set(id, { attempt, timer: attempt < 5 ? setTimeout(() => dispatch(id, attempt + 1), 2000) : undefined })
      }
      cluster.on('message', async ({ from, data }) => {
        if (data.run) {
          await sleep(200)
          return void cluster.send(from.name, { done: data.run, attempt: data.attempt })
        }
        const job = jobs.get(data.done)
        if (!job || (!buggy && job.attempt !== data.attempt)) return
        clearTimeout(job.timer)
        completed.push(data.done)
      })
      return {
        submit() {
          const id = `${name}-${Date.now()}-${count++}`
          dispatch(id, 1)
          return id
        },
      }
    },
    calls: ['submit'],
    call: (service) => service.submit(),
    finally: {
      'no job is completed twice': () => {
        for (const [i, id] of completed.entries())
          assert.ok(completed.indexOf(id) === i, `job ${id} was completed twice`)
      },
    },
  }
}

export const proof = {
  seed: 1,
  members: 3,
  steps: [
    { atMs: 3000, do: 'call', host: 'm0', with: 'submit' },
    { atMs: 3100, do: 'pause', host: 'm1', forMs: 2500 },
  ],
}
