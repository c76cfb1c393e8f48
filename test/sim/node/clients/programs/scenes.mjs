import assert from 'node:assert/strict'
import grpcScenes from './grpc-scenes.mjs'
import httpsScenes from './https-scenes.mjs'

// Until then, this keeps the process running.
setTimeout(() => assert.fail('A scene hangs'), 60_000)

/** What the client observes in each scene. */
export async function playAll() {
  const outcomes = {}
  for (const [name, play] of Object.entries({ ...httpsScenes, ...grpcScenes })) outcomes[name] = await play()
  return outcomes
}
