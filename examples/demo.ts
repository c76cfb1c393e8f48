/**
 * `npm run demo`: five processes on 127.0.0.1, each with a cluster. Shows what one of them sees when the others join, stall,
 * rotate their key, restart, leave and are killed, and then simulates a partition. The exit code is 0 if every process has seen
 * everything, 1 if not, and 2 if a setting is wrong.
 *
 * Settings, as environment variables:
 *
 * | variable                  | meaning                                                                                           |
 * |---------------------------|---------------------------------------------------------------------------------------------------|
 * | `NO_COLOR`                | if not empty, no colours; there are none either if the output is no terminal                      |
 * | `ROLLCALL_DEMO_SABOTAGE`  | a scene that is made to go wrong, so that the demo must fail; names are in `demo/settings.ts`     |
 * | `ROLLCALL_DEMO_LIMITS_MS` | how long a scene waits after its action, if not 30 s: `kill=500,join=9000`                        |
 */
import { Screen } from './demo/screen.ts'
import type { DemoSettings } from './demo/settings.ts'
import { readSettings } from './demo/settings.ts'
import { Show } from './demo/show.ts'

async function main(settings: DemoSettings): Promise<void> {
  const show = new Show(new Screen(process.stdout, process.env), settings)
  // The reader of the output is gone.
  process.stdout.on('error', () => process.exit(1))
  process.on('exit', () => show.end())
  process.once('SIGINT', () => process.exit(130))
  process.on('SIGTERM', () => process.exit(143))
  process.exitCode = (await show.play()) ? 0 : 1
  show.end()
}

function settingsOrExit(): DemoSettings {
  try {
    return readSettings(process.env)
  } catch (error) {
    console.error(error instanceof Error ? error.message : error)
    process.exit(2)
  }
}

await main(settingsOrExit())
