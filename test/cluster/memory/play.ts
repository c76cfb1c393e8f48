/** Starts a role of member.mjs in a real process, until the test ends. */
import { fileURLToPath } from 'node:url'
import { onTestFinished } from 'vitest'
import { ordinaryOptions } from '../../ordinary.ts'
import { kill, launch, nextMessage } from '../../processes/launch.ts'

const SCRIPT = fileURLToPath(new URL('member.mjs', import.meta.url))

export async function play(scene, { heapMiB, seeds = [], thread, ...input }) {
  const options = { ...ordinaryOptions(scene), seeds, thread }
  const flags = heapMiB === undefined ? [] : [`--max-old-space-size=${heapMiB}`]
  // The stub of a container does not shrink the young generation, as a real container does.
  if (input.containerMiB !== undefined) flags.push('--max-semi-space-size=4')
  const args = [...flags, SCRIPT, scene, JSON.stringify({ ...input, options })]
  const child = launch(process.execPath, args, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] })
  onTestFinished(() => kill(child))
  return nextMessage(child)
}
