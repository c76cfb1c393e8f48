// What all programs share: each host serves on one port, and is a client of the next host.
import { setTimeout as sleep } from 'node:timers/promises'

export const { NAME, PEER } = process.env
export const PORT = 8080
export const PEER_URL = `http://${PEER}:${PORT}`

/** Runs `check` once all hosts are up. Its result is printed, so it must repeat too. */
export async function exercise(check) {
  await sleep(3000)
  console.log('passed', JSON.stringify(await check()))
}
