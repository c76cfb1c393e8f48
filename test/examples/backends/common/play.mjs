// Plays the scenes of scenes.mjs against the server at ADDRESS. `same` must equal a real server, and `limits` differ.
import { setTimeout as sleep } from 'node:timers/promises'
import * as groups from './scenes.mjs'

export async function play(group) {
  const results = {}
  for (const [name, scene] of Object.entries(groups[group])) {
    const hang = sleep(60_000).then(() => Promise.reject(new Error('no result in a minute')))
    results[name] = await Promise.race([scene(), hang]).catch((cause) => {
      throw new Error(`The scene "${name}" failed`, { cause })
    })
  }
  return results
}

// Keeps a simulated process alive between calls.
setInterval(() => {}, 60_000)
