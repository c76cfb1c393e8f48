/**
 * `npm run bench`. It starts the program of the folder `breadth`, `busy-key` or `tasks` for that word, and otherwise `main.js` with a
 * heap that holds the largest simulated cluster. Node takes that size only at start-up.
 */
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { childEnvironment } from '../../processes/environment.ts'

const pathOf = (file: string): string => fileURLToPath(new URL(file, import.meta.url))
const heap = `--max-old-space-size=${process.env['ROLLCALL_HEAP_MIB'] || 19_456}`
const words = process.argv.slice(2)
const args = ['breadth', 'busy-key', 'tasks'].includes(words[0])
  ? [pathOf(`${words[0]}/main.js`), ...words.slice(1)]
  : [heap, pathOf('main.js'), ...words]
process.exitCode = spawnSync(process.execPath, args, { stdio: 'inherit', env: childEnvironment() }).status ?? 1
