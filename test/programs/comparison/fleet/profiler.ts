/** Preloaded into a member, it profiles the main thread from the start. Each IPC message saves the profile so far. */
import { writeFileSync } from 'node:fs'
import { Session } from 'node:inspector/promises'

export interface Save {
  readonly file: string
  /** Whether to begin another profile. */
  readonly continues: boolean
}

const session = new Session()

async function save({ file, continues }: Save): Promise<void> {
  const { profile } = await session.post('Profiler.stop')
  writeFileSync(file, JSON.stringify(profile))
  if (continues) await session.post('Profiler.start')
  process.send?.('saved')
}

// Worker threads inherit the preload, but not the channel.
if (process.send !== undefined) {
  session.connect()
  await session.post('Profiler.enable')
  await session.post('Profiler.start')
  process.on('message', (message: Save) => void save(message))
  process.channel?.unref()
}
