import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import Discover from 'node-discover'
import { exercise, NAME } from './exercise.mjs'

// Its default weight is the start time, and equal weights elect several masters.
await sleep(10 * Number(NAME.slice(1)))
const discover = new Discover()
await exercise(async () => {
  await sleep(4000)
  const peers = Object.values(discover.nodes)
  assert.equal(peers.length, 2)
  assert.equal([discover.me, ...peers].filter(({ isMaster }) => isMaster).length, 1)
  return peers.map(({ address }) => address)
})
