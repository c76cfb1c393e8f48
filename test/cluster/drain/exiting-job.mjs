// A program whose job ends the process once a leave has stopped it.
import { setTimeout as sleep } from 'node:timers/promises'
import { Cluster } from 'rollcall'

const cluster = new Cluster({ name: 'm0', leaveOn: ['SIGTERM'] })
cluster.lease('billing', { voters: ['m0'] }).on('gain', async ({ signal }) => {
  for (let batch = 0; !signal.aborted; batch++) {
    await cluster.topic('batches').publish(batch)
    await sleep(400)
  }
  process.exit(3)
})
await cluster.start()
