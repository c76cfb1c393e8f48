/** Starts `main.js` with a heap that holds the largest simulated cluster. Node takes that size only at start-up. */
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { childEnvironment } from '../../processes/environment.ts'

const heap = `--max-old-space-size=${process.env['ROLLCALL_HEAP_MIB'] || 19_456}`
const main = fileURLToPath(new URL('main.js', import.meta.url))
const args = [heap, main, ...process.argv.slice(2)]
process.exitCode = spawnSync(process.execPath, args, { stdio: 'inherit', env: childEnvironment() }).status ?? 1
